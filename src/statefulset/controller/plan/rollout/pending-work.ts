// Finds the remaining work that keeps an OrdinalSet from being `Complete` after all its members are
// updated (OS-303).
import { nameOf } from '../../../../core/api/meta/object.ts';
import { hasOutdatedClass } from '../claims.ts';
import type { FoundMembers } from '../find-members.ts';
import { leaveFailure } from '../membership/leave.ts';
import {
  pendingLeaves,
  pendingLeaveMessage,
  leaveProblemOf,
} from '../membership/restart-to-leave.ts';
import type { Snapshot, Wait } from '../snapshot.ts';
import type { GateName } from '../waits/gates.ts';

export interface PendingWork {
  readonly reason: 'Updating' | 'ScalingDown' | 'Joining' | 'Replacing';
  readonly message: string;
}

export const MEMBER_REPLACEMENT_WORK: PendingWork = {
  reason: 'Replacing',
  message: 'a member is being replaced with one that has empty volumes',
};

const MIGRATING_AGAIN: PendingWork = {
  reason: 'Updating',
  message: 'a member needs another storage class, but its previous migration has not ended yet',
};

export function pendingWork(
  snapshot: Snapshot,
  { members, condemned }: FoundMembers,
  waits: readonly Wait[],
): PendingWork | undefined {
  const podBehind = (gate: GateName) =>
    waits.find((wait) => wait.gate === gate)?.object.replace('Pod/', 'pod ');
  if (podBehind('MemberReplaced')) return MEMBER_REPLACEMENT_WORK;
  const held = podBehind('ReplacementHeld');
  if (held) {
    return { reason: 'Replacing', message: `the replacement of ${held} waits for other members` };
  }
  const joining = podBehind('MemberJoins');
  if (joining) {
    return { reason: 'Joining', message: `waiting for hooks.join to succeed in ${joining}` };
  }
  const stuck = pendingLeaves(snapshot).find(leaveProblemOf);
  if (stuck) return { reason: 'ScalingDown', message: pendingLeaveMessage(snapshot.set, stuck) };
  if (condemned.length === 0 && !snapshot.asked) {
    return members.some(({ ordinal }) => hasOutdatedClass(snapshot, ordinal))
      ? MIGRATING_AGAIN
      : undefined;
  }
  const refusing = condemned.find((pod) => leaveFailure(pod) !== undefined);
  const cause = refusing
    ? `: hooks.leave has failed in pod ${nameOf(refusing)} (${leaveFailure(refusing)})`
    : '';
  return { reason: 'ScalingDown', message: `some members are still to be removed${cause}` };
}
