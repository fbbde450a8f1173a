// Decides which of the members that are down get the update revision (OS-302, OS-334). A revision
// that fixes them has to reach them although they are not ready, but a faulty revision must not
// spread to them.
//
// For example, db-0, db-1 and db-2 all crash, and the user applies a new image. Only db-2 gets it.
// - If db-2 crashes again, the others keep their image, because it may yet recover.
// - If db-2 runs for 10 s without being ready, it may lack only a quorum, so the others follow.
// - Had db-0 been ready since the edit, it would not follow: its crash may be an accident, and the
//   new image may be one that runs and never serves.
import type { ControllerRevision } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { recordedRollout } from '../../../../core/api/ordinal/restored-revisions.ts';
import { isBelowPartition, isInUpdateRange } from '../../../../core/api/ordinal/update-reach.ts';
import {
  healthOf,
  isBroken,
  runningSteadilyFromMs,
} from '../../../../core/workload/plan/pod-health.ts';
import { isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { isPausedByStall, isPausedByUser } from '../acceptance/stalled-set.ts';
import { internedNameOf } from '../cache/pod-facts.ts';
import type { Member } from '../member.ts';
import type { Snapshot, Wait } from '../snapshot.ts';
import { memberBlocker, waitsOfBlockedRanges } from '../waits/waits.ts';
import { reasonOf } from './down-reasons.ts';
import { firstToTry, mayRecover } from './first-to-try.ts';
import { holdEndsOf, type HoldEnd } from './held-back.ts';
import { historyOf, lastRevisionOf, pausedRevisionOf } from './history.ts';
import { isDownAndOutdated, trialOf, type Trial } from './trial.ts';
import { cannotStart } from './unstartable.ts';
import { verifyFailureOf } from './verify.ts';

export interface DownMembers {
  /** The outdated members that are down, and get the update revision now. */
  readonly toUpdate: ReadonlySet<number>;
  /**
   * For the members that are down and do not get the update revision: the revision that each keeps,
   * by ordinal.
   */
  readonly kept: ReadonlyMap<number, ControllerRevision>;
  readonly trial: Trial;
  /** OS-342: when the pods that are held back get the update revision, by ordinal. */
  readonly holdEnds: ReadonlyMap<number, HoldEnd>;
}

/** Undefined unless an OrdinalSet is in a rolling update, or in any update that is paused. */
export function decideDownMembers(
  snapshot: Snapshot,
  members: readonly Member[],
): DownMembers | undefined {
  const { set, revisions } = snapshot;
  if (!isRolling(snapshot, members)) return undefined;
  const trial = trialOf(snapshot, members);
  const down = members.filter(
    (member) => mayBeUpdated(snapshot, member) && isDownAndOutdated(snapshot, member),
  );
  const existing = down.filter(({ pod, ordinal }) => pod ?? lastRevisionOf(snapshot, ordinal));
  const holdEnds = holdEndsOf(trial, existing);
  const toUpdate = new Set(
    membersToUpdate(trial, existing, holdEnds).map(({ ordinal }) => ordinal),
  );

  // A new member gets the update revision, unless that has failed.
  const hasFailed = trial.unproven.some(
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
    const revision = toUpdate.has(ordinal) ? revisions.update : pausedRevisionOf(snapshot, ordinal);
    if (revision) kept.set(ordinal, revision);
  }
  return { toUpdate, kept, trial, holdEnds };
}

function membersToUpdate(
  trial: Trial,
  down: readonly Member[],
  holdEnds: DownMembers['holdEnds'],
): Member[] {
  const verdicts = down.map(
    (member) => reasonOf({ trial, member, holdEnd: holdEnds.get(member.ordinal) }).verdict,
  );
  const following = down.filter((_, index) => verdicts[index] === 'update');
  if (following.length > 0) return following;
  const eligible = down.filter((_, index) => verdicts[index] === 'try');
  if (trial.result === 'runs') return eligible;
  const first = firstToTry(trial.snapshot, eligible);
  return !first || (trial.result === 'untried' && mayRecover(trial, first)) ? [] : [first];
}

/** A stalled set updates no member, unless that is the only way to repair it (OS-109). */
function mayBeUpdated(snapshot: Snapshot, member: Member): boolean {
  const { set } = snapshot;
  if (!isPausedByStall(set)) return isInUpdateRange(set, member.ordinal);
  return !isBelowPartition(set, member.ordinal) && cannotStart(snapshot, member);
}

function isRolling(snapshot: Snapshot, members: readonly Member[]): boolean {
  const { set, revisions } = snapshot;
  if (set.kind !== 'OrdinalSet') return false;
  if (set.spec?.updateStrategy?.type !== 'RollingUpdate' && !isPausedByUser(set)) return false;
  if (set.spec?.paused === true && recordedRollout(set)) return true;
  const update = internedNameOf(revisions.update);
  const isUnfinished = ({ revisionName, pod }: Member) =>
    pod ? revisionName !== update : recordedRollout(set) !== undefined;
  return nameOf(revisions.current) !== update || members.some(isUnfinished);
}

/** The updated member whose crash keeps the rollout from taking down ready members. */
export function crashingMember(
  { nowMs }: Snapshot,
  downMembers: DownMembers | undefined,
): Member | undefined {
  return downMembers?.trial.unproven.find(
    ({ pod, isDeleting }) => pod && !isDeleting && healthOf(pod, nowMs).holdsRollout,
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
    (downMembers.trial.unproven[0] ??
      members.find(({ ordinal }) => downMembers.toUpdate.has(ordinal)));
  if (!first) return [];
  const kept = members.flatMap(({ pod, ordinal }, index) =>
    pod && downMembers.kept.has(ordinal) ? index : [],
  );
  return waitsOfBlockedRanges({ members }, kept, {
    gate: 'RevisionUnproven',
    blocker: memberBlocker(first, undefined),
  });
}
