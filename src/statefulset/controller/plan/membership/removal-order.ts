// The order in which the condemned pods of a database are removed: one at a time, and the leader
// last (OS-321, OS-322). Two at once could be the leader and its only synchronous replica.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { isTerminating, uidOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { isLeaving } from '../../../../core/api/ordinal/hook-marks.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { isLeaderPod } from '../../../../core/workload/plan/leader-pod.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { electionLeftMs, takeOverWait } from '../leader/take-over.ts';
import type { Member } from '../member.ts';
import type { Snapshot, Wait } from '../snapshot.ts';
import { joinFirstWait } from './awaited-join.ts';
import { leaveWait, mustStartToLeave } from './restart-to-leave.ts';

/** A pod that still exists this long after its grace period is assumed to be on a lost node. */
const LOST_MS = 30_000;

/** A set counts as a database if it specifies `leader` or `minAvailable`. */
function isDatabase({ kind, spec }: AnySet): boolean {
  const { leader, minAvailable } = spec ?? {};
  return kind === 'OrdinalSet' && (leader !== undefined || minAvailable !== undefined);
}

/** Moves the leader to the end, and otherwise keeps the order. */
export function leaderLast(set: AnySet, pods: readonly Pod[]): readonly Pod[] {
  if (!set.spec?.leader || pods.length < 2) return pods;
  const isLeader = (pod: Pod) => isLeaderPod(set, pod);
  return [...pods.filter((pod) => !isLeader(pod)), ...pods.filter(isLeader)];
}

interface RemovalOrder {
  readonly now: readonly Pod[];
  readonly later: readonly Pod[];
  /** The pod that the `later` pods wait for. */
  readonly first: Pod | undefined;
}

/**
 * Orders the removals of a set that could delete pods in parallel. `condemned` includes terminating
 * pods.
 */
export function removalOrder(snapshot: Snapshot, condemned: readonly Pod[]): RemovalOrder {
  const { set } = snapshot;
  const staying = condemned.filter((pod) => !isTerminating(pod));
  if (!isDatabase(set)) return { now: staying, later: [], first: undefined };
  const onTheWay = condemned.find(
    (pod) => isLeaving(set, pod) || terminationLeftMs(snapshot, pod) > 0,
  );
  // Unready pods may be removed without waiting for their turn. An unready leader does wait,
  // because another member may be taking over from it.
  const isCounted = (pod: Pod) => isRunningReady(pod) || isLeaderPod(set, pod);
  const counted = staying.filter((pod) => isCounted(pod) && !isLeaving(set, pod));
  const later = onTheWay ? counted : counted.slice(1);
  return {
    now: staying.filter((pod) => !later.includes(pod)),
    later,
    first: onTheWay ?? counted[0],
  };
}

/** How much longer to wait for the pod. 0 if its node is lost or it is not terminating. */
export function terminationLeftMs({ endingForMs }: Snapshot, pod: Pod): number {
  if (!isTerminating(pod)) return 0;
  const graceMs = secondsToMs(pod.metadata.deletionGracePeriodSeconds ?? 0);
  return Math.max(graceMs + LOST_MS - (endingForMs?.get(uidOf(pod)) ?? 0), 0);
}

/** When to recheck removals that wait for a terminating pod or an election, if there are any. */
export function removalDueMs(snapshot: Snapshot, condemned: readonly Pod[]): number | undefined {
  if (!isDatabase(snapshot.set)) return undefined;
  const ending =
    condemned.length < 2 ? [] : condemned.map((pod) => terminationLeftMs(snapshot, pod));
  const left = [...ending, electionLeftMs(snapshot)].filter((ms) => ms > 0);
  return left.length > 0 ? snapshot.nowMs + Math.min(...left) : undefined;
}

/**
 * OS-318: true if the scale-down may proceed although a member is unhealthy. In a set with
 * `minAvailable`, removing a member does not wait for lower ordinals to be healthy, and taking one
 * offline does not wait for any member.
 */
export function mayScaleDownPastUnhealthy(
  { set }: Snapshot,
  [highest]: readonly Pod[],
  unhealthy: Member | undefined,
): boolean {
  if (!highest || !unhealthy || set.spec?.minAvailable === undefined) return false;
  return (
    ordinalOf(highest) > unhealthy.ordinal || desiredOrdinals(set).isMember(ordinalOf(highest))
  );
}

/**
 * What still blocks the deletion of an OrdinalSet's condemned pod once it is next in the removal
 * order.
 */
export function removalWait(
  snapshot: Snapshot,
  members: readonly Member[],
  pod: Pod,
): Wait | undefined {
  if (mustStartToLeave(snapshot, pod)) return leaveWait(snapshot.set, ordinalOf(pod));
  return takeOverWait(snapshot, members, pod) ?? joinFirstWait(snapshot, members, pod);
}
