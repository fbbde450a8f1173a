// Decides which of the members that are down get the update revision (OS-302, OS-334). A revision
// that fixes them has to reach them although they are not ready, but a faulty revision must not
// spread to them.
import type { ControllerRevision, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { quorumSize } from '../../../../core/api/meta/share.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { isRunningReady, isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { isPausedByStall } from '../acceptance/stalled-set.ts';
import { internedNameOf } from '../cache/pod-facts.ts';
import { needsMigration } from '../claims.ts';
import { ordinalOf, revisionOf } from '../identity.ts';
import type { Member } from '../member.ts';
import { spareBesideOffline } from '../ordinals.ts';
import type { Snapshot, Wait } from '../snapshot.ts';
import { memberBlocker, waitsOfBlockedRanges } from '../waits/waits.ts';
import { isGroupAwaitingUpdate } from './group.ts';
import { historyOf, lastRevisionOf, revisionNamed } from './history.ts';
import {
  editMayHelp,
  hasLostVolume,
  isLeftBehind,
  isOnlyPending,
  mayFitOtherNodes,
  waitsForNode,
} from './pending-pods.ts';
import {
  brokenFromMs,
  cannotRun,
  isBroken,
  isFlapping,
  runningSteadilyFromMs,
  strandedFromMs,
} from './pod-health.ts';
import { isBelowPartition, isInUpdateRange } from './reach.ts';
import { cannotStart } from './unstartable.ts';
import { verifyFailureOf, verificationOf } from './verify.ts';
import { recordedRollout } from '../../../../core/api/ordinal/restored-revisions.ts';

export interface DownMembers {
  /** The outdated members that are down, and get the update revision now. */
  readonly toUpdate: ReadonlySet<number>;
  /**
   * For the members that are down and do not get the update revision: the revision that each keeps,
   * by ordinal.
   */
  readonly kept: ReadonlyMap<number, ControllerRevision>;
  /** The updated members that have yet to show that the revision works. */
  readonly unproven: readonly Member[];
}

/** Undefined unless an OrdinalSet is in a rolling update. */
export function decideDownMembers(
  snapshot: Snapshot,
  members: readonly Member[],
): DownMembers | undefined {
  const { set, revisions } = snapshot;
  if (!isRolling(snapshot, members)) return undefined;
  const updated = members.filter((member) => isUpdated(snapshot, member));
  const { pending } = verificationOf(snapshot, members);
  const unproven = updated.filter(
    (member) =>
      pending.has(member) ||
      member.unavailable ||
      (member.pod && isFlapping(member.pod, snapshot.nowMs)),
  );
  const down = members.filter(
    (member) => mayBeUpdated(snapshot, member) && isDownAndOutdated(snapshot, member),
  );

  const isNew = ({ pod, ordinal }: Member) => !pod && !lastRevisionOf(snapshot, ordinal);
  const existing = down.filter((member) => !isNew(member));
  let chosen = existing;
  if (updated.length === 0) {
    const candidates = existing.filter(
      (one) => !waitsForGroup(snapshot, one) && !staysPending(snapshot, one, members),
    );
    chosen = firstToTry(snapshot, candidates).filter((one) => !mayRecover(snapshot, one, members));
  } else if (unproven.length > 0) {
    chosen = neededForQuorum(snapshot, existing, { unproven, members });
  }

  const toUpdate = new Set(chosen.map(({ ordinal }) => ordinal));
  const hasFailed = unproven.some(
    ({ pod }) => pod && (isBroken(pod, snapshot.nowMs) || verifyFailureOf(pod)),
  );
  const kept = new Map<number, ControllerRevision>();
  for (const { ordinal } of hasFailed ? down : existing) {
    if (!toUpdate.has(ordinal))
      kept.set(ordinal, lastRevisionOf(snapshot, ordinal) ?? revisions.current);
  }
  // OS-301: a pause reaches no member, but does not move one backwards either.
  for (const { pod, ordinal } of set.spec?.paused === true ? members : []) {
    if (pod || isBelowPartition(set, ordinal)) continue;
    const revision = toUpdate.has(ordinal) ? revisions.update : lastRevisionOf(snapshot, ordinal);
    if (revision) kept.set(ordinal, revision);
  }
  return { toUpdate, kept, unproven };
}

/** A stalled set updates no member, unless that is the only way to repair it (OS-109). */
function mayBeUpdated(snapshot: Snapshot, member: Member): boolean {
  const { set } = snapshot;
  if (!isPausedByStall(set)) return isInUpdateRange(set, member.ordinal);
  return !isBelowPartition(set, member.ordinal) && cannotStart(snapshot, member);
}

function isRolling(snapshot: Snapshot, members: readonly Member[]): boolean {
  const { set, revisions } = snapshot;
  if (set.kind !== 'OrdinalSet' || set.spec?.updateStrategy?.type !== 'RollingUpdate') return false;
  if (set.spec.paused === true && recordedRollout(set)) return true;
  const update = internedNameOf(revisions.update);
  const isUnfinished = ({ revisionName, pod }: Member) =>
    pod ? revisionName !== update : recordedRollout(set) !== undefined;
  return nameOf(revisions.current) !== update || members.some(isUnfinished);
}

/**
 * True if this rollout has given the member the update revision. After a rollback, members that had
 * that revision all along do not count, because their health does not show that it works for the
 * others.
 */
export function isUpdated(snapshot: Snapshot, member: Member): boolean {
  const { current, update } = snapshot.revisions;
  const isRecorded = historyOf(snapshot).updated.has(member.ordinal);
  if (hasUpdatedPod(snapshot, member)) return isRecorded || nameOf(current) !== nameOf(update);
  return isRecorded && (!member.pod || member.isDeleting);
}

/**
 * True if the member's pod has the update revision. A pending storage migration is ignored here,
 * because data is copied only once the member works again.
 */
function hasUpdatedPod(snapshot: Snapshot, { pod, ordinal, revisionName }: Member): boolean {
  if (!pod) return false;
  const revision = needsMigration(snapshot, ordinal) ? revisionOf(pod) : revisionName;
  return revision === nameOf(snapshot.revisions.update);
}

function isDownAndOutdated(snapshot: Snapshot, member: Member): boolean {
  const { pod, ordinal, isDeleting } = member;
  if (!pod)
    return lastRevisionOf(snapshot, ordinal)?.metadata.name !== nameOf(snapshot.revisions.update);
  return !isDeleting && !isRunningReady(pod) && !hasUpdatedPod(snapshot, member);
}

/**
 * Picks the one down member that gets a new revision first. It is the member that is least likely
 * to recover with its present revision. A Pending member that led last may have the latest writes.
 */
function firstToTry(snapshot: Snapshot, down: readonly Member[]): Member[] {
  const { set, revisions, nowMs } = snapshot;
  const hasCurrent = ({ pod }: Member) =>
    Number(!pod || revisionOf(pod) === nameOf(revisions.current));
  const brokenMs = ({ pod }: Member) => (pod ? brokenFromMs(pod, nowMs) : 0);
  const hasLed = ({ pod, podName }: Member) =>
    Number(pod !== undefined && isOnlyPending(pod) && podName === set.status?.leader?.name);
  // Of several Pending members, the one that has tried the previous edit also tries this one.
  const newness = ({ pod }: Member) =>
    pod && isOnlyPending(pod) ? Number(revisionNamed(snapshot, revisionOf(pod))?.revision ?? 0) : 0;
  return down
    .toSorted(
      (a, b) =>
        hasCurrent(a) - hasCurrent(b) ||
        (newness(a) && newness(b) && newness(b) - newness(a)) ||
        hasLed(a) - hasLed(b) ||
        brokenMs(a) - brokenMs(b) ||
        b.ordinal - a.ordinal,
    )
    .slice(0, 1);
}

/**
 * OS-319: the change may be failing in another set of the group. A member that has been broken all
 * along does not wait, because that set may need it for a quorum.
 */
function waitsForGroup(snapshot: Snapshot, { pod, ordinal }: Member): boolean {
  if (!isGroupAwaitingUpdate(snapshot)) return false;
  return historyOf(snapshot).working.has(ordinal) || !pod || !isBroken(pod, snapshot.nowMs);
}

/**
 * True if the member should keep its revision for now, because a database that has only just lost
 * its quorum may need this member unchanged to regain it.
 */
function mayRecover(snapshot: Snapshot, member: Member, members: readonly Member[]): boolean {
  const { pod, ordinal } = member;
  if (!mayBeNeeded(snapshot, member, members) || cannotStart(snapshot, member)) return false;
  if (!pod || isTerminal(pod)) return historyOf(snapshot).working.has(ordinal);
  return !isBroken(pod, snapshot.nowMs);
}

/** True if the other members have pods, but no quorum. */
function mayBeNeeded({ set }: Snapshot, member: Member, members: readonly Member[]): boolean {
  const implied = spareBesideOffline(set) === Infinity ? 1 : 'Majority';
  const { minAvailable = implied, replicas = 1 } = set.spec ?? {};
  const others = members.filter((other) => other !== member && other.pod);
  // A pod that is being deleted may still be reported as ready.
  const ready = others.filter(({ pod, isDeleting }) => pod && !isDeleting && isRunningReady(pod));
  return others.length > 0 && ready.length < quorumSize(minAvailable, replicas);
}

/** OS-341: true if trying the edit on this member would show nothing, and could cost the quorum. */
function staysPending(snapshot: Snapshot, member: Member, members: readonly Member[]): boolean {
  const { set, pods, revisions } = snapshot;
  const { pod } = member;
  if (!pod || !isOnlyPending(pod) || hasLostVolume(snapshot, pod)) return false;
  if (!mayBeNeeded(snapshot, member, members)) return false;
  // The member that got the edit first may be scaled away, and still be a voter.
  const departing = pods.filter(
    (one) =>
      desiredOrdinals(set).indexOf(ordinalOf(one)) < 0 &&
      revisionOf(one) === nameOf(revisions.update) &&
      !isRunningReady(one) &&
      !hasLostVolume(snapshot, one),
  );
  if (departing.length > 0) return !isLeftBehind(snapshot, pod, departing);
  if (!waitsForNode(pod) || mayFitOtherNodes(snapshot, pod)) return false;
  // If the edit may help another member, the one that has tried the previous edit tries it.
  const mayHelp = ({ pod: other }: Member) =>
    other !== undefined && waitsForNode(other) && mayFitOtherNodes(snapshot, other);
  return revisionOf(pod) === nameOf(revisions.current) || !members.some(mayHelp);
}

/**
 * Chooses further members to update when the updated members run but are not ready, because they
 * may only lack a quorum. It picks the broken members that the revision might fix, which are those
 * that have not worked since the rollout began, and those whose old template can no longer start.
 */
function neededForQuorum(
  snapshot: Snapshot,
  down: readonly Member[],
  { unproven, members }: Record<'unproven' | 'members', readonly Member[]>,
): Member[] {
  const { nowMs } = snapshot;
  const mayLackQuorum = ({ pod, isDeleting }: Member) =>
    pod && !isDeleting && !isRunningReady(pod) && runningSteadilyFromMs(pod) <= nowMs;
  // An updated member that has no working node shows nothing about the revision, so one other
  // member may try it.
  const stranded = unproven.find(({ pod }) => pod && strandedFromMs(pod, nowMs) <= nowMs);
  const others = unproven.filter((member) => member !== stranded);
  if (!others.every(mayLackQuorum)) return [];
  const isAllDown = !members.some(({ pod }) => pod && isRunningReady(pod));
  const { working } = historyOf(snapshot);
  const awaitsQuorum = awaitsOldQuorum(snapshot, members);
  const running = others.flatMap(({ pod }) => pod ?? []);
  const followsPending = (pod: Pod, member: Member) => {
    // A lost volume keeps the updated member from showing anything, however long the others wait.
    if (stranded?.pod && running.length === 0 && hasLostVolume(snapshot, stranded.pod))
      return editMayHelp(snapshot, pod);
    const isSuspect = editMayHelp(snapshot, pod) || (isAllDown && !working.has(member.ordinal));
    return isSuspect && isLeftBehind(snapshot, pod, running);
  };
  const mayFollow = (member: Member) => {
    const { pod, ordinal } = member;
    if (pod && isOnlyPending(pod)) return followsPending(pod, member);
    if (cannotStart(snapshot, member)) return true;
    if (working.has(ordinal) || (pod && brokenFromMs(pod, nowMs) > nowMs)) return false;
    return (pod !== undefined && cannotRun(pod)) || (isAllDown && !awaitsQuorum);
  };
  const broken = down.filter(mayFollow);
  return others.length > 0 ? broken : firstToTry(snapshot, broken);
}

/** OS-341: the outdated members that run may be unready only because others have yet to start. */
function awaitsOldQuorum(snapshot: Snapshot, members: readonly Member[]): boolean {
  const { set, nowMs } = snapshot;
  // Members that a partition holds back vote too.
  const down = members.filter((member) => isDownAndOutdated(snapshot, member));
  const pods = down.flatMap(({ pod }) => (pod && !hasLostVolume(snapshot, pod) ? pod : []));
  const coming = pods.filter((pod) => isOnlyPending(pod) || !isBroken(pod, nowMs));
  const running = pods.filter((pod) => !coming.includes(pod) && !cannotRun(pod));
  const { minAvailable = 'Majority', replicas = 1 } = set.spec ?? {};
  return coming.length > 0 && running.length < quorumSize(minAvailable, replicas);
}

/** The updated member whose crash keeps the rollout from taking down ready members. */
export function crashingMember(
  { nowMs }: Snapshot,
  downMembers: DownMembers | undefined,
): Member | undefined {
  return downMembers?.unproven.find(
    ({ pod, isDeleting }) => pod && !isDeleting && (cannotRun(pod) || isFlapping(pod, nowMs)),
  );
}

/**
 * OS-335: true if an ordered set may handle `member` although `blocker`, which has a lower ordinal,
 * is not ready. The rollout has taken one of the two down, and the blocker may need `member` for
 * its quorum.
 */
export function mayPassBlocker(
  snapshot: Snapshot,
  member: Member,
  { blocker, downMembers }: { blocker: Member; downMembers: DownMembers },
): boolean {
  const { pod, ordinal, revisionName } = member;
  if (pod) return downMembers.toUpdate.has(ordinal) || isTerminal(pod);
  if (!blocker.pod || !historyOf(snapshot).revisions.has(ordinal)) return false;
  const hasStalled =
    !snapshot.set.status?.readyReplicas && runningSteadilyFromMs(blocker.pod) <= snapshot.nowMs;
  return (
    blocker.revisionName !== (downMembers.kept.get(ordinal)?.metadata.name ?? revisionName) ||
    hasStalled
  );
}

/**
 * Returns the waits of the down pods that keep their old revision until the new one is proven to
 * work.
 */
export function waitsOfKeptRevisions(
  members: readonly Member[],
  downMembers: DownMembers | undefined,
): Wait[] {
  const first =
    downMembers &&
    (downMembers.unproven[0] ?? members.find(({ ordinal }) => downMembers.toUpdate.has(ordinal)));
  if (!first) return [];
  const kept = members.flatMap(({ pod, ordinal }, index) =>
    pod && downMembers.kept.has(ordinal) ? index : [],
  );
  return waitsOfBlockedRanges({ members }, kept, {
    gate: 'RevisionUnproven',
    blocker: memberBlocker(first, undefined),
  });
}
