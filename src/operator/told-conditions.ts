// Conditions that say in words what is waited for, with an event whenever the words change.
import type { Condition } from '../api/generated/types.ts';
import { findCondition, setCondition } from '../api/meta/conditions.ts';
import type { KubernetesObject } from '../api/meta/object.ts';
import type { Clock } from '../base/clock.ts';
import type { EventRecorder } from '../client/controller-context.ts';

export interface Waiting {
  readonly reason: string;
  readonly message: string;
  /** It does not end by itself: the event is a warning, and `ordinal why` asks for a hand. */
  readonly needsHelp?: boolean;
  /** No event: an object has 25 of them at once, and few after that. */
  readonly isQuiet?: boolean;
}

type Told = KubernetesObject & {
  status?: { conditions?: readonly Condition[] | undefined } | undefined;
};

/** Its conditions with these: false for what waits, true with a text, as it was without. */
export function toldConditions(
  object: Told,
  byType: Readonly<Record<string, Waiting | string | undefined>>,
  { clock, recorder }: { readonly clock: Clock; readonly recorder: EventRecorder },
): readonly Condition[] {
  const observedGeneration = object.metadata.generation;
  let conditions = object.status?.conditions ?? [];
  for (const [type, state] of Object.entries(byType)) {
    if (state === undefined) continue;
    const isWell = typeof state === 'string';
    const { reason, message } = isWell ? { reason: type, message: state } : state;
    if (!isWell && !state.isQuiet && findCondition(conditions, type)?.message !== message) {
      recorder.event(object, state.needsHelp ? 'Warning' : 'Normal', { reason, message });
    }
    const condition = {
      type,
      status: isWell ? 'True' : 'False',
      reason,
      message,
      observedGeneration,
    };
    conditions = setCondition(conditions, condition, new Date(clock.now()));
  }
  return conditions;
}
