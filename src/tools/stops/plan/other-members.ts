// The reason against a stop that lies in the other members: the set's order and its quorum.
import type { Deployment, Pod, PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import { matches } from '../../../core/api/meta/labels.ts';
import { isControlledBy, nameOf } from '../../../core/api/meta/object.ts';
import { quorumSize } from '../../../core/api/meta/share.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { clusterByOrdinal } from '../../../core/api/ordinal/cluster-assignment.ts';
import { ordinalsOf, podNameOf, runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import type { StopObjection, StopCheck, StopFacts } from './stop-facts.ts';

export function selectsPod({ spec }: Deployment | PodDisruptionBudget, { metadata }: Pod): boolean {
  const selector = parsedSelector(spec?.selector);
  return selector !== undefined && matches(selector, metadata.labels);
}

/** The names of the members that should run, without those of a set in other clusters. */
export function localMembersOf(set: AnySet): string[] {
  const { cluster, division } = set.status ?? {};
  const clusters = division && clusterByOrdinal(division);
  return runningOrdinalsOf(set)
    .filter((ordinal) => (clusters?.get(ordinal) ?? cluster) === cluster)
    .map((ordinal) => podNameOf(set, ordinal));
}

/** The other members that should run: those in other clusters, and the unready ones in this. */
export function othersOf({ set, pod, pods = [] }: StopFacts) {
  const all = set ? runningOrdinalsOf(set).map((ordinal) => podNameOf(set, ordinal)) : [];
  const local = new Set(set && localMembersOf(set));
  const others = all.filter((name) => name !== nameOf(pod));
  const here = others.filter((name) => local.has(name));
  const ready = new Set(pods.filter(isUp).map(nameOf));
  const unready = here.filter((name) => !ready.has(name));
  // An `OrderedReady` set would not recreate the pod while a member with a lower ordinal is
  // unready.
  const isAwaited = (name: string) =>
    set?.spec?.podManagementPolicy !== 'Parallel' && all.indexOf(name) < all.indexOf(nameOf(pod));
  return {
    unready,
    elsewhere: others.filter((name) => !local.has(name)),
    isAwaited,
    localCount: here.length,
    readyCount: here.length - unready.length,
  };
}

/**
 * A set with neither `minAvailable` nor a PodDisruptionBudget may have only one member down at a
 * time, as in a rolling update.
 */
const hasRule = (set: AnySet, { pod, budgets = [] }: StopFacts) =>
  set.spec?.minAvailable !== undefined ||
  budgets.some((budget) => !isControlledBy(budget, set) && selectsPod(budget, pod));

const neededBy = (set: AnySet) => quorumSize(set.spec?.minAvailable, ordinalsOf(set).length);

/**
 * Why the member may not stop even if all members in this cluster are ready. Those in other
 * clusters never count, because commands in two clusters could then stop two members at once.
 */
export const membersElsewhere: StopCheck = (facts) => {
  const { set, pod, isLeader } = facts;
  const { elsewhere, isAwaited, localCount } = othersOf(facts);
  if (!set || elsewhere.length === 0) return undefined;
  const because = (reason: string, remedy: string): StopObjection => ({
    message: `${nameOf(pod)} cannot be stopped, because ${reason}. The members in other clusters (${elsewhere.join(', ')}) do not count, since a backup there could stop one at the same time`,
    remedy,
  });
  const needed = neededBy(set);
  if (isUp(pod) && localCount < needed)
    return because(
      `minAvailable needs ${needed} other ready members, and this cluster has ${localCount}`,
      'run more members in this cluster',
    );
  if (isUp(pod) && isLeader && localCount === 0)
    return because(
      'it is the leader, and this cluster has no member to take over',
      'let a member in another cluster lead',
    );
  if (isUp(pod) && !hasRule(set, facts))
    return because(
      'a set without minAvailable or a PodDisruptionBudget needs all other members to be ready',
      'set minAvailable to what the application needs',
    );
  if (!elsewhere.some(isAwaited)) return undefined;
  return because(
    'an OrderedReady set recreates it only while all lower ordinals are ready',
    'set podManagementPolicy to Parallel',
  );
};

const awaiting = (names: readonly string[]): StopObjection => ({
  message: `${names.join(', ')} must be ready first`,
  remedy: 'run `ordinal why` for the unready member',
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
  const { set, pod, isLeader } = facts;
  if (!set) return undefined;
  const lasting = membersElsewhere(facts);
  if (lasting) return lasting;
  const { unready, isAwaited, readyCount } = othersOf(facts);
  if (unready.some(isAwaited)) return awaiting(unready.filter(isAwaited));
  if (!isUp(pod)) return undefined;
  const needed = neededBy(set);
  if (readyCount < needed) {
    return {
      message: `minAvailable needs ${needed} other ready members, and there are ${readyCount}`,
      remedy: 'let minAvailable allow one member to be down',
    };
  }
  const isBlocked =
    unready.length > 0 && (!hasRule(set, facts) || (isLeader === true && readyCount === 0));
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
