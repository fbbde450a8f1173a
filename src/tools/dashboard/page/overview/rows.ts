// The overview's rows, worst first. They stay subscribed on every page, so that returning to the
// overview is instant.
import { computed, signal } from '@preact/signals';
import type { Ref, OverviewRow, RowsPatch } from '../../protocol.ts';
import { subscribeToTopic } from '../connection.ts';

export const keyOf = ({ namespace, name, kind }: Ref) => `${namespace} ${name} ${kind}`;
const known = new Map<string, OverviewRow>();
const state = signal({ isComplete: false });

function take({ isFirst, isComplete, changed, removed }: RowsPatch): void {
  if (isFirst) known.clear();
  for (const ref of removed) known.delete(keyOf(ref));
  for (const row of changed) known.set(keyOf(row), row);
  state.value = { isComplete };
}

subscribeToTopic('rows', {}, { data: take });

export const TONE_ORDER = { bad: 0, wait: 1, ok: 2, rest: 3 };
export const isSet = ({ kind }: Ref) => kind === 'StatefulSet' || kind === 'OrdinalSet';
/** `web-2` before `web-10`. */
const collator = new Intl.Collator('en', { numeric: true });

export const sortedOverview = computed(() => ({
  ...state.value,
  rows: [...known.values()].sort(
    (a, b) =>
      TONE_ORDER[a.tone] - TONE_ORDER[b.tone] ||
      Number(isSet(b)) - Number(isSet(a)) ||
      collator.compare(a.namespace, b.namespace) ||
      collator.compare(a.name, b.name),
  ),
}));
