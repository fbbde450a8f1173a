// A leader is removed only when another member can take over, and no member is removed while the
// leader is unhealthy (OS-321). In both cases, the removed member could be the only one that has
// all writes.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { hasYetToLeave, isLeaving } from '../../../../core/api/ordinal/hook-marks.ts';
import { desiredOrdinals, podNameOf } from '../../../../core/api/ordinal/members.ts';
import { parseRanges } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { isLeaderPod } from '../../../../core/workload/plan/leader-pod.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import type { Member } from '../member.ts';
import { awaitsHandOver } from '../membership/hooks.ts';
import type { Snapshot, Wait } from '../snapshot.ts';
import { GATES } from '../waits/gates.ts';
import { podWaitKey, waitTargetOf } from '../waits/waits.ts';

/** How long a set that has lost its leader gets to elect a new one. */
export const ELECTION_MS = 30_000;

export const electionLeftMs = ({ lostLeader }: Snapshot) =>
  lostLeader ? ELECTION_MS - lostLeader.forMs : 0;

/**
 * Returns the wait, if any, by which leadership blocks a pod's removal. A leader waits until a
 * remaining member can take over. An unhealthy leader cannot hand over, so removals then wait for a
 * new leader: the old leader may be the only member with all data, and any other member may become
 * its successor.
 */
export function takeOverWait(
  snapshot: Snapshot,
  members: readonly Member[],
  pod: Pod,
): Wait | undefined {
  const { set, pods } = snapshot;
  if (!needsTakeOver(set, pod)) return undefined;
  const wait = (gate: 'HeirMissing' | 'LeaderBroken', name: string): Wait => {
    const waitsFor = waitTargetOf(gate, podWaitKey(name));
    return { object: podWaitKey(nameOf(pod)), gate, waitsFor, sinceMs: undefined };
  };
  const isLeader = isLeaderPod(set, pod);
  if (isLeader && !hasCandidate(snapshot, members, pod)) {
    const [resting] = parseRanges(set.spec?.ordinals?.offline);
    return wait('HeirMissing', members[0]?.podName ?? podNameOf(set, resting?.first ?? 0));
  }
  const lost = electionLeftMs(snapshot) > 0 ? snapshot.lostLeader?.name : undefined;
  // An unready follower may be removed, unless it was the leader a moment ago.
  if (isLeader === isRunningReady(pod) && lost !== nameOf(pod)) return undefined;
  if (hasWorkingLeader(snapshot)) return undefined;
  const broken = pods.find((candidate) => isLeaderPod(set, candidate))?.metadata.name ?? lost;
  return broken === undefined ? undefined : wait('LeaderBroken', broken);
}

/**
 * True while a removed member's PVCs may hold the only copy of some writes. If the status records a
 * leader, this stays true for as long as the pod exists, and removed-members.ts releases the PVCs
 * afterwards.
 */
export function mayHoldOnlyCopy(snapshot: Snapshot, members: readonly Member[], pod: Pod): boolean {
  if (snapshot.leader || hasYetToLeave(snapshot.set, pod)) return true;
  return takeOverWait(snapshot, members, pod) !== undefined || awaitsHandOver(snapshot, pod);
}

export const hasWorkingLeader = ({ set, pods }: Snapshot) =>
  pods.some((pod) => isLeaderPod(set, pod) && isUp(pod));

/**
 * Whether another member can take over from the leader `pod`. If the leader's pod will be
 * recreated, a member that is about to go offline also counts, because that member stays up until
 * the leader is back (OS-308).
 */
function hasCandidate({ set, pods }: Snapshot, members: readonly Member[], pod: Pod): boolean {
  if (members.some((member) => member.pod !== pod && canTakeOver(member))) return true;
  if (!members.some((member) => member.pod === pod)) return false;
  const { isMember } = desiredOrdinals(set);
  const stays = (other: Pod) => isMember(ordinalOf(other)) && !isLeaving(set, other);
  return pods.some((other) => other !== pod && isUp(other) && stays(other));
}

/** Returns why the removal of a member is blocked, if only the user can unblock it. */
export function leaderRemovalObstacle(
  snapshot: Snapshot,
  { condemned, members }: { condemned: readonly Pod[]; members: readonly Member[] },
): string | undefined {
  const { set } = snapshot;
  if (!set.spec?.leader) return undefined;
  const leaving = members.flatMap(({ pod }) => (pod && isLeaving(set, pod) ? pod : []));
  for (const pod of [...condemned, ...leaving]) {
    // Ignore a lost leader here, because the wait for an election ends without the user's help.
    const wait = takeOverWait({ ...snapshot, lostLeader: undefined }, members, pod);
    if (wait) return `the removal of ${nameOf(pod)} is blocked: ${GATES[wait.gate].why}`;
  }
  return undefined;
}

/**
 * Whether a remaining member must take over before this pod is removed. For a permanent removal,
 * that is so even if all remaining members are offline, because their data is older than that of
 * the last running member.
 */
export function needsTakeOver(set: AnySet, pod: Pod): boolean {
  const { leader, replicas = 1 } = set.spec ?? {};
  const { count, isMember } = desiredOrdinals(set);
  return leader !== undefined && (count > 0 || (replicas > 0 && !isMember(ordinalOf(pod))));
}

function canTakeOver({ pod, isDeleting }: Member): boolean {
  return pod !== undefined && !isDeleting && isRunningReady(pod);
}
