// Plans a member that is back in the spec after it has begun to leave (OS-308).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { hasLeft, isLeaveCancelled } from '../../../../core/api/ordinal/hook-marks.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { claimChanges } from '../claim-changes.ts';
import { mayHoldOnlyCopy, takeOverWait } from '../leader/take-over.ts';
import type { Member, MemberDecision } from '../member.ts';
import type { Action, Snapshot } from '../snapshot.ts';
import { waitForSelf, podWaitKey, podWait } from '../waits/waits.ts';
import { deletionOrHookAction } from './hooks.ts';

/**
 * OS-308: plans a member that has begun to leave although the spec includes it again. It continues
 * to leave until the user cancels that. Once it has left, it returns as a new member, but keeps its
 * PVCs if no other member can take over. Returns undefined if no hook can run in the pod, which is
 * then handled like any other.
 */
export function planLeaving(
  snapshot: Snapshot,
  pod: Pod,
  members: readonly Member[],
): MemberDecision | undefined {
  const { set, lostLeader } = snapshot;
  const isOver = hasLeft(pod);
  if (!isOver && (pod.status?.phase !== 'Running' || isTerminating(pod))) return undefined;
  const stays = isLeaveCancelled(set, pod);
  const takeOver = stays ? undefined : takeOverWait(snapshot, members, pod);
  const wait =
    takeOver ?? waitForSelf(isOver ? 'MemberLeaves' : 'LeaveUnfinished', podWaitKey(nameOf(pod)));
  const isNeeded = mayHoldOnlyCopy(snapshot, members, pod);
  const changes = claimChanges(snapshot, ordinalOf(pod), pod, { isNeeded });
  const claims = { ...changes, create: [], terminating: [] };
  const actions: Action[] = claims.update.length > 0 ? [{ type: 'update-claims', claims }] : [];
  // Do not continue the leave while the set has no leader, because this may be the only member that
  // can be elected.
  const mayLeave = set.spec?.hooks?.leave !== undefined && !lostLeader;
  if (!takeOver && !isTerminating(pod) && (isOver || stays || mayLeave)) {
    actions.push(deletionOrHookAction(snapshot, pod, 'condemned'));
  }
  // Do not stop the plan just because the `leave` hook has not succeeded. If it keeps failing,
  // missing members with higher ordinals must still be recreated.
  const blocksNextMembers = isOver || podWait(snapshot, pod) !== undefined;
  return { actions, blocksNextMembers, wait, blocksLaterSteps: true };
}
