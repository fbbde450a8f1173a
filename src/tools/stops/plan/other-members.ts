// The reason against a stop that lies in the other members: the set's order and its quorum.
import type { Deployment, Pod, PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import { matches } from '../../../core/api/meta/labels.ts';
import { isControlledBy, nameOf } from '../../../core/api/meta/object.ts';
import { quorumSize } from '../../../core/api/meta/share.ts';
import { ordinalsOf, podNameOf, runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import type { StopObjection, StopCheck, StopFacts } from './stop-facts.ts';

export function selectsPod({ spec }: Deployment | PodDisruptionBudget, { metadata }: Pod): boolean {
  const selector = parsedSelector(spec?.selector);
  return selector !== undefined && matches(selector, metadata.labels);
}

/** The other members that should run, and those of them that are not ready. */
export function othersOf({ set, pod, pods = [] }: StopFacts) {
  const all = set ? runningOrdinalsOf(set).map((ordinal) => podNameOf(set, ordinal)) : [];
  const others = all.filter((name) => name !== nameOf(pod));
  const ready = new Set(pods.filter(isUp).map(nameOf));
  const unready = others.filter((name) => !ready.has(name));
  const unreadyBefore = unready.filter((name) => all.indexOf(name) < all.indexOf(nameOf(pod)));
  return { unready, unreadyBefore, readyCount: others.length - unready.length };
}

const awaiting = (names: readonly string[]): StopObjection => ({
  message: `${names.join(', ')} must be ready first`,
  action: 'run `ordinal why` for the unready member',
});

/**
 * The eviction itself checks the PodDisruptionBudgets.
 *
 * For example, an `OrderedReady` set has five members and `minAvailable: 3`, and db-1 is unready.
 * db-0 may stop, because db-2, db-3 and db-4 remain. db-3 may not, although three would remain too:
 * the set would not recreate it before db-1 is ready, so a short stop could last indefinitely.
 * Without `minAvailable` or a PDB, db-0 has to wait too, because nothing shows that the application
 * survives with two members down.
 */
export const otherMembers: StopCheck = (facts) => {
  const { set, pod, isLeader, budgets = [] } = facts;
  if (!set) return undefined;
  const { unready, unreadyBefore, readyCount } = othersOf(facts);
  // An `OrderedReady` set would not recreate the pod while a member with a lower ordinal is
  // unready.
  if (unreadyBefore.length > 0 && set.spec?.podManagementPolicy !== 'Parallel')
    return awaiting(unreadyBefore);
  if (!isUp(pod)) return undefined;
  const { minAvailable } = set.spec ?? {};
  const needed = quorumSize(minAvailable, ordinalsOf(set).length);
  if (readyCount < needed) {
    return {
      message: `minAvailable needs ${needed} other ready members, and there are ${readyCount}`,
      action: 'let minAvailable allow one member to be down',
    };
  }
  const hasBudget = budgets.some(
    (budget) => !isControlledBy(budget, set) && selectsPod(budget, pod),
  );
  // A set with neither `minAvailable` nor a PodDisruptionBudget may have only one member down at a
  // time, as in a rolling update.
  const hasRule = minAvailable !== undefined || hasBudget;
  const isBlocked = unready.length > 0 && (!hasRule || (isLeader === true && readyCount === 0));
  return isBlocked ? awaiting(unready) : undefined;
};

/** A member that restarts, or that a rollout replaces, is usually back within this time. */
export const UNREADY_MS_MAX = 120_000;

/** Whether waiting for an unready pod is unlikely to help. */
export function staysUnready({ status, metadata }: Pod, nowMs: number): boolean {
  if (status?.containerStatuses?.some(({ state }) => state?.waiting?.reason === 'CrashLoopBackOff'))
    return true;
  const unreadySince =
    metadata.deletionTimestamp ??
    status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime ??
    metadata.creationTimestamp;
  return nowMs - Date.parse(unreadySince ?? '') > UNREADY_MS_MAX;
}
