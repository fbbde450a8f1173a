// The order in which a set treats its members, and how many of them it can spare.
import { isOrdered, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../core/api/ordinal/members.ts';

export const executionOrderOf = (set: AnySet) => (isOrdered(set) ? 'serial' : 'slow-start');

/**
 * OS-323: how many members an update may take down beside the offline ones, in a set without
 * `minAvailable`. With `hooks.leave`, an offline member has not left, so it is still a voter.
 */
export function spareBesideOffline(set: AnySet): number {
  const { minAvailable, hooks, replicas = 1 } = set.spec ?? {};
  if (minAvailable !== undefined || !hooks?.leave) return Infinity;
  const { count } = desiredOrdinals(set);
  const spare = count - (Math.floor(replicas / 2) + 1);
  // Members that are ready without a majority do not need one.
  return count < replicas && spare >= 0 ? spare : Infinity;
}
