// Maintains conditions that describe what an object waits for, and records an event when a message
// changes.
import type { Condition } from '../../core/api/generated/types.ts';
import { findCondition, setCondition } from '../../core/api/meta/conditions.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import type { Clock } from '../../core/base/clock.ts';
import type { EventRecorder } from '../../core/client/controller-context.ts';

export interface Waiting {
  readonly reason: string;
  readonly message: string;
  /**
   * The wait does not end by itself. Its event is a warning, and `ordinal why` reports that it
   * needs attention.
   */
  readonly needsHelp?: boolean;
  /**
   * Only the user can end the wait, so `helm --wait` and Flux should give up. See `waitsForUser`.
   */
  readonly isStalled?: boolean;
  /** The spec asks for this state, so the condition is true, and has this reason. */
  readonly isIntended?: boolean;
  /** Records no event. Events are rate-limited after a burst of 25 for each object. */
  readonly isQuiet?: boolean;
}

type WithConditions = KubernetesObject & {
  status?: { conditions?: readonly Condition[] | undefined } | undefined;
};

/** A wait that only the user can end. The message has to say how. */
export function needsAction(reason: string, message: string): Waiting {
  return { reason, message, needsHelp: true, isStalled: true };
}

/**
 * How long a problem must last before the object counts as stalled. It is shorter than the hour
 * after which the warning event expires.
 */
const STALLED_AFTER_MS = 10 * 60_000;

/**
 * Returns the value for the condition `Stalled`. A problem that may still resolve itself, such as a
 * lost majority, counts as stalled only after the object has been unready for ten minutes.
 */
export function waitsForUser(
  object: WithConditions,
  waiting: Waiting | undefined,
  clock: Clock,
): boolean {
  if (waiting?.isStalled) return true;
  const ready = findCondition(object.status?.conditions, 'Ready');
  if (!waiting?.needsHelp || ready?.status !== 'False' || ready.reason !== waiting.reason) {
    return false;
  }
  return clock.now() - Date.parse(ready.lastTransitionTime) > STALLED_AFTER_MS;
}

/**
 * Returns the updated conditions. In `byType`, a `Waiting` sets a condition to False, a string sets
 * it to True, and undefined leaves it unchanged.
 */
export function updateConditions(
  object: WithConditions,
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
      status: isWell || state.isIntended ? 'True' : 'False',
      reason,
      message,
      observedGeneration,
    };
    conditions = setCondition(conditions, condition, new Date(clock.now()));
  }
  return conditions;
}
