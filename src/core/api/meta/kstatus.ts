// The conditions `Reconciling` and `Stalled`, by which kstatus tells whether to keep waiting for an
// object or to give up. `helm --wait`, Flux and other deployment tools use it.
import { type ConditionLike, findCondition, setCondition } from './conditions.ts';

interface Explained extends ConditionLike {
  reason?: string | undefined;
  message?: string | undefined;
}

/**
 * Derives the conditions `Reconciling` and `Stalled` from `Ready`. While `Ready` is not True,
 * exactly one of the two is True and carries the reason of `Ready`: `Stalled` if the object cannot
 * become ready without a change, and `Reconciling` otherwise.
 */
export function withKstatus<C extends Explained>(
  conditions: readonly C[],
  options: { readonly isStalled: boolean; readonly now: string | Date },
): readonly C[] {
  const found = findCondition(conditions, 'Ready');
  if (!found) return conditions;
  const { lastTransitionTime: _own, ...ready } = found;
  const active =
    found.status === 'True' ? undefined : options.isStalled ? 'Stalled' : 'Reconciling';
  // The default Pending condition has no real timestamp. Treat its status as Unknown, so that
  // replacing it counts as a transition and sets the time.
  const timed = conditions.map((condition) =>
    condition.type === 'Reconciling' && condition.reason === PENDING
      ? { ...condition, status: 'Unknown' }
      : condition,
  );
  return ['Reconciling', 'Stalled'].reduce<readonly C[]>((list, type) => {
    const state = type === active ? { status: 'True' } : { status: 'False', message: '' };
    return setCondition<C>(list, { ...ready, type, ...state }, options.now);
  }, timed);
}

/** The condition reason in a new object's default status, until its controller writes a status. */
export const PENDING = 'Pending';

/**
 * A placeholder condition for a CRD's default status. Without any status, kstatus would consider a
 * new object up to date.
 */
export function pendingCondition<S extends string>(type: string, status: S) {
  const message = 'the controller has not seen this object yet';
  return { type, status, reason: PENDING, message, lastTransitionTime: '1970-01-01T00:00:00Z' };
}

export const pendingConditions = () => [
  pendingCondition('Ready', 'Unknown' as const),
  pendingCondition('Reconciling', 'True' as const),
];

/**
 * True if the object's controller has observed the newest spec and reports the Stalled condition.
 */
export function isStalled({ metadata, status }: Observed): boolean {
  const isCurrent = status?.observedGeneration === metadata.generation;
  return isCurrent && findCondition(status?.conditions, 'Stalled')?.status === 'True';
}

interface Observed {
  readonly metadata: { readonly generation?: number | undefined };
  readonly status?:
    | {
        readonly observedGeneration?: number | undefined;
        readonly conditions?: readonly ConditionLike[] | undefined;
      }
    | undefined;
}
