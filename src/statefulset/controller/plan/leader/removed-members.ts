// Tracks the members that are being removed from a set with a leader. Any of them could be elected
// at the last moment, and then be the only member with the latest writes. `status.leader.departing`
// therefore remembers each of them even after its pod is gone, until another member leads (OS-320,
// OS-321, OS-326).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { hasLeft, hasYetToLeave, isLeaving } from '../../../../core/api/ordinal/hook-marks.ts';
import { claimNames, desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import {
  isSurgeMember,
  ordinalOf,
  parsePodName,
} from '../../../../core/api/ordinal/pod-identity.ts';
import { retentionPolicy } from '../../../../core/api/ordinal/retention-policy.ts';
import { formatTime, isFutureTime, parseTime } from '../../../../core/base/pure/time.ts';
import { claimsOfOrdinal } from '../claim-changes.ts';
import { pendingLeaves } from '../membership/restart-to-leave.ts';
import { hasOutdatedCrd } from '../outdated-crd.ts';
import { blocksCreation, claimMatchesPolicy, claimWithPolicy } from '../retention.ts';
import { withSurge } from '../rollout/surge.ts';
import type { Plan, Snapshot, MemberTask, Wait } from '../snapshot.ts';
import { podWaitKey, setWaitKey, waitTargetOf } from '../waits/waits.ts';
import type { LeaderRecord } from './leader-record.ts';
import { ELECTION_MS, electionLeftMs, hasWorkingLeader, needsTakeOver } from './take-over.ts';

type RemovedMember = NonNullable<LeaderRecord['departing']>[number];

const recorded = ({ set, leader }: Snapshot) => (leader && set.status?.leader?.departing) ?? [];

const ordinalIn = ({ name }: RemovedMember) => parsePodName(name).ordinal;

/** The recorded members whose pods are gone. */
function vanished(snapshot: Snapshot): RemovedMember[] {
  const members = recorded(snapshot);
  if (members.length === 0) return [];
  const present = new Set(snapshot.pods.map(nameOf));
  return members.filter(({ name }) => !present.has(name));
}

/**
 * True if the removed members' data is not needed: a working leader has all writes, or the user has
 * scaled the set to zero.
 */
const isDataElsewhere = (snapshot: Snapshot) =>
  snapshot.set.spec?.replicas === 0 || hasWorkingLeader(snapshot);

function hasItsData(snapshot: Snapshot, member: RemovedMember): boolean {
  const ordinal = ordinalIn(member);
  const owner = { name: member.name, uid: '', ordinal };
  const usable = claimsOfOrdinal(snapshot, ordinal).filter(
    (claim) => !isTerminating(claim) && !blocksCreation(snapshot.set, claim, owner),
  );
  return usable.length === claimNames(snapshot.set, ordinal).length;
}

/**
 * The ordinals outside the spec that must run because the set has no leader. These are surge
 * members that still have a pod, and removed members whose pod is gone, once the time for an
 * election has passed.
 */
export function ordinalsNeededForLeader(snapshot: Snapshot): number[] {
  const { lostLeader, pods, set } = snapshot;
  if (!lostLeader || set.spec?.replicas === 0) return [];
  const running = pods.filter((pod) => !isTerminating(pod));
  const isRecalled = (member: RemovedMember) => {
    const pod = running.find((candidate) => nameOf(candidate) === member.name);
    if (pod) return isSurgeMember(pod) && needsTakeOver(set, pod);
    return !member.dismissed && electionLeftMs(snapshot) <= 0 && hasItsData(snapshot, member);
  };
  const ordinals = recorded(snapshot).filter(isRecalled).map(ordinalIn);
  return ordinals.filter((ordinal) => desiredOrdinals(set).indexOf(ordinal) < 0);
}

/**
 * Applies `whenScaled: Delete` to a member whose pod is gone. It makes the deleted pod the owner of
 * the member's PVCs, so that the garbage collector deletes them and no new pod uses them in the
 * meantime (SS-258).
 */
export function claimReleaseTaskOf(
  snapshot: Snapshot,
  member: RemovedMember,
): MemberTask | undefined {
  const { set } = snapshot;
  const { name, uid, deleteClaims } = member;
  if (!deleteClaims || uid === undefined || retentionPolicy(set).whenScaled !== 'Delete') {
    return undefined;
  }
  const ordinal = ordinalIn(member);
  // OS-308: the member is wanted again, and has not handed its data over.
  if (!member.left && desiredOrdinals(set).isMember(ordinal)) return undefined;
  // OS-307: a `leave` hook was added after its pod was deleted, so it starts again to run that.
  if (!member.left && pendingLeaves(snapshot).some((owed) => owed.ordinal === ordinal))
    return undefined;
  const owner = { name, uid, ordinal, goesForGood: true };
  const update = claimsOfOrdinal(snapshot, ordinal)
    .filter((claim) => !isTerminating(claim) && !claimMatchesPolicy(set, claim, owner))
    .map((claim) => claimWithPolicy(set, claim, owner));
  if (update.length === 0) return undefined;
  const claims = { podName: name, update, create: [], terminating: [], conflicting: [] };
  return { ordinal, actions: [{ type: 'update-claims', claims }] };
}

/** Plans the deletion of removed members' PVCs, but only once another member has their data. */
export function planReleasedClaims(snapshot: Snapshot): MemberTask[] {
  const gone = vanished(snapshot);
  if (gone.length === 0 || !isDataElsewhere(snapshot)) return [];
  return gone.flatMap((member) => claimReleaseTaskOf(snapshot, member) ?? []);
}

/**
 * OS-308: the wait of a member that has left and whose new pod is due. Its application may refuse
 * its old PVCs, but they are deleted only under a ready leader, so the set gets time to elect one.
 */
export function leaderWaitOfReturning(snapshot: Snapshot, podName: string): Wait | undefined {
  const asked = { ...snapshot, set: snapshot.asked ?? snapshot.set };
  const member = recorded(asked).find(({ name, left }) => left && name === podName);
  if (!member || isDataElsewhere(asked) || !claimReleaseTaskOf(asked, member)) return undefined;
  if (!hasItsData(asked, member) || ordinalsNeededForLeader(asked).includes(ordinalIn(member)))
    return undefined;
  // The API server may drop `dueTime`, and the wait would never end.
  if (hasOutdatedCrd(asked.set)) return undefined;
  const { nowMs } = snapshot;
  const sinceMs = parseTime(member.dueTime) ?? nowMs;
  const opensAtMs = sinceMs + ELECTION_MS;
  if (opensAtMs <= nowMs || isFutureTime(sinceMs, nowMs)) return undefined;
  const gate = 'ReturnNeedsLeader';
  const waitsFor = waitTargetOf(gate, setWaitKey(snapshot));
  return { object: podWaitKey(podName), gate, waitsFor, sinceMs, opensAtMs };
}

export const isReturnWait = ({ gate }: Wait) => gate === 'ReturnNeedsLeader';

/** The plan with `status.leader.departing`. */
export function withRemovedMembers(asked: Snapshot, decided: Plan): Plan {
  if (!asked.leader) return decided;
  const departing = removedMembers(asked, withSurge(asked).set, decided);
  if (departing.length === 0) return decided;
  return { ...decided, status: { ...decided.status, leader: { ...asked.leader, departing } } };
}

/**
 * Computes `status.leader.departing`, which is stored before `stages` are carried out. `asked` has
 * the set as the user wrote it, and `surged` is that set with the extra members of an update.
 */
function removedMembers(asked: Snapshot, surged: AnySet, { stages, waits }: Plan): RemovedMember[] {
  const { set, pods } = asked;
  const isWanted = (ordinal: number) => desiredOrdinals(set).indexOf(ordinal) >= 0;
  const actions = stages.flatMap(({ tasks }) => tasks.flatMap((task) => task.actions));
  const deleted = new Set(actions.map((action) => action.type === 'delete-pod' && action.name));
  const before = new Map(recorded(asked).map((member) => [member.uid, member]));
  // The policy counts as it is while the pod exists. A stall, for one, can end with the last pod,
  // and its scale-down must still delete no PVC (OS-114).
  const deletesClaims = retentionPolicy(set).whenScaled === 'Delete';

  const memberOf = (pod: Pod): RemovedMember => {
    // A member counts as given up only if it was deleted while no leader was working. If a leader
    // was working, the member may remain its synchronous replica until the pod stops.
    const isGivenUp = isTerminating(pod)
      ? before.get(uidOf(pod))?.dismissed === true
      : deleted.has(nameOf(pod)) && !hasWorkingLeader(asked);
    // An extra member is not dismissed for being given up, because the user did not ask for its
    // removal and would not think of bringing it back.
    const dismissed = !needsTakeOver(set, pod) || (isGivenUp && !isSurgeMember(pod));
    const isRemoved = !desiredOrdinals(surged).isMember(ordinalOf(pod)) && !hasYetToLeave(set, pod);
    return {
      name: nameOf(pod),
      uid: uidOf(pod),
      ...(deletesClaims && (isRemoved || hasLeft(pod)) && { deleteClaims: true }),
      ...(hasLeft(pod) && { left: true }),
      ...(dismissed && { dismissed }),
    };
  };
  const present = pods.filter((pod) => isLeaving(set, pod) || !isWanted(ordinalOf(pod)));
  const stillPending = (member: RemovedMember): RemovedMember[] => {
    if (isDataElsewhere(asked)) return claimReleaseTaskOf(asked, member) ? [member] : [];
    if (!hasItsData(asked, member)) return [];
    // The record stays until the member has a pod, also if it is back in the spec. Until then, a
    // leader may still become ready, or the member may be scaled down again.
    const { dueTime, ...rest } = member;
    if (desiredOrdinals(surged).indexOf(ordinalIn(member)) < 0) return [rest];
    const isDue = waits.some((wait) => isReturnWait(wait) && wait.object === podWaitKey(rest.name));
    return [isDue ? { ...rest, dueTime: dueTime ?? formatTime(asked.nowMs) } : member];
  };
  // Record extra members before their pods are created, because one could be elected and then lost
  // while no controller is running.
  const created = actions.flatMap((action) =>
    action.type === 'create-pod' && !isWanted(ordinalOf(action.pod)) ? nameOf(action.pod) : [],
  );
  const gone = vanished(asked).flatMap(stillPending);
  const fresh = created.filter((name) => !gone.some((member) => member.name === name));
  const members = [...present.map(memberOf), ...gone, ...fresh.map((name) => ({ name }))];
  return members.toSorted((a, b) => ordinalIn(a) - ordinalIn(b));
}
