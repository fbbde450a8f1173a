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
const compare = (left: string, right: string) => (left < right ? -1 : left > right ? 1 : 0);

export const sortedOverview = computed(() => ({
  ...state.value,
  rows: [...known.values()].sort(
    (a, b) =>
      TONE_ORDER[a.tone] - TONE_ORDER[b.tone] ||
      Number(isSet(b)) - Number(isSet(a)) ||
      compare(a.namespace, b.namespace) ||
      compare(a.name, b.name),
  ),
}));
