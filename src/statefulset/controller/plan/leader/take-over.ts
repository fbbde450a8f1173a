// A leader is removed only when another member can take over, and no member is removed while the
// leader is unhealthy (OS-321). Either could be the only member that has all writes.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { parseRanges } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { ordinalOf, podNameOf } from '../identity.ts';
import type { Member } from '../member.ts';
import { awaitsHandOver, hasYetToLeave, isLeaving } from '../membership/hooks.ts';
import { desiredOrdinals } from '../ordinals.ts';
import type { Snapshot, Wait } from '../snapshot.ts';
import { GATES } from '../waits/gates.ts';
import { podObject, targetOf } from '../waits/waits.ts';
import { leads } from './leader-record.ts';

/** How long a set that has lost its leader gets to elect a new one. */
const ELECTION_MS = 30_000;

export const electionLeftMs = ({ lostLeader }: Snapshot) =>
  lostLeader ? ELECTION_MS - lostLeader.forMs : 0;

/**
 * The leadership wait that blocks a pod's removal. A leader waits until a remaining member can take
 * over. While the leader is unhealthy it cannot hand over, so removals wait for a new leader: the
 * old one may alone have all data, and any other member may be its successor.
 */
export function takeOverWait(
  snapshot: Snapshot,
  members: readonly Member[],
  pod: Pod,
): Wait | undefined {
  const { set, pods } = snapshot;
  if (!needsTakeOver(set, pod)) return undefined;
  const wait = (gate: 'HeirMissing' | 'LeaderBroken', name: string): Wait => {
    const waitsFor = targetOf(gate, podObject(name));
    return { object: podObject(nameOf(pod)), gate, waitsFor, sinceMs: undefined };
  };
  const isLeader = leads(set, pod);
  if (isLeader && !hasCandidate(snapshot, members, pod)) {
    const [resting] = parseRanges(set.spec?.ordinals?.offline);
    return wait('HeirMissing', members[0]?.podName ?? podNameOf(set, resting?.first ?? 0));
  }
  const lost = electionLeftMs(snapshot) > 0 ? snapshot.lostLeader?.name : undefined;
  // An unready follower may be removed, unless it was the leader a moment ago.
  if (isLeader === isRunningReady(pod) && lost !== nameOf(pod)) return undefined;
  if (hasWorkingLeader(snapshot)) return undefined;
  const broken = pods.find((one) => leads(set, one))?.metadata.name ?? lost;
  return broken === undefined ? undefined : wait('LeaderBroken', broken);
}

/**
 * True while the PVCs of a member that is removed may have the only copy of some writes. Where the
 * status records the leader, that holds for as long as the pod exists: see removed-members.ts.
 */
export function needsItsClaims(snapshot: Snapshot, members: readonly Member[], pod: Pod): boolean {
  if (snapshot.leader || hasYetToLeave(snapshot.set, pod)) return true;
  return takeOverWait(snapshot, members, pod) !== undefined || awaitsHandOver(snapshot, pod);
}

export const hasWorkingLeader = ({ set, pods }: Snapshot) =>
  pods.some((pod) => leads(set, pod) && isUp(pod));

/**
 * Whether another member can take over. For a leader that will return, a member that is about to go
 * offline counts too, because it waits for that return (OS-308).
 */
function hasCandidate({ set, pods }: Snapshot, members: readonly Member[], pod: Pod): boolean {
  if (members.some((member) => member.pod !== pod && canTakeOver(member))) return true;
  if (!members.some((member) => member.pod === pod)) return false;
  const { isMember } = desiredOrdinals(set);
  const stays = (other: Pod) => isMember(ordinalOf(other)) && !isLeaving(set, other);
  return pods.some((other) => other !== pod && isUp(other) && stays(other));
}

/** Why a removal is blocked, if resolving that needs the user. */
export function heldLeader(
  snapshot: Snapshot,
  { condemned, members }: { condemned: readonly Pod[]; members: readonly Member[] },
): string | undefined {
  const { set } = snapshot;
  if (!set.spec?.leader) return undefined;
  const leaving = members.flatMap(({ pod }) => (pod && isLeaving(set, pod) ? pod : []));
  for (const pod of [...condemned, ...leaving]) {
    // An election ends by itself.
    const wait = takeOverWait({ ...snapshot, lostLeader: undefined }, members, pod);
    if (wait) return `the removal of ${nameOf(pod)} is blocked: ${GATES[wait.gate].why}`;
  }
  return undefined;
}

/**
 * Whether a remaining member must take over before this pod is removed. For a permanent removal,
 * offline members count as remaining, because their data is older than the last running member's.
 */
export function needsTakeOver(set: AnySet, pod: Pod): boolean {
  const { leader, replicas = 1 } = set.spec ?? {};
  const { count, isMember } = desiredOrdinals(set);
  return leader !== undefined && (count > 0 || (replicas > 0 && !isMember(ordinalOf(pod))));
}

function canTakeOver({ pod, isDeleting }: Member): boolean {
  return pod !== undefined && !isDeleting && isRunningReady(pod);
}
