// Tracks which members have joined their application's cluster. `hooks.join` runs for a new member,
// but not for a recreated pod (OS-313, OS-314).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { HOOK_DONE, isLeaving } from '../../../../core/api/ordinal/hook-marks.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import {
  formatOrdinals,
  ordinalsIn,
  parseRanges,
  rangeContaining,
} from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import type { Member, MemberDecision } from '../member.ts';
import type { HookCall, Snapshot } from '../snapshot.ts';
import { volumeReplacementStepOf } from '../volumes/replacement.ts';
import { waitForSelf, podWaitKey } from '../waits/waits.ts';
import { isBuiltBySet } from './hook-target.ts';
import { hookAction } from './hooks.ts';

const knownMembers = memoized(({ status }: AnySet) => parseRanges(status?.members?.split(',')));

function hasJoined(set: AnySet, pod: Pod): boolean {
  const isDone = pod.metadata.annotations?.[HOOK_DONE] === 'join';
  return isDone || rangeContaining(knownMembers(set), ordinalOf(pod)) !== undefined;
}

/** The `join` call that the pod needs, if any. The pod need not be ready. */
export function joinCall(snapshot: Snapshot, pod: Pod): HookCall | undefined {
  const { set } = snapshot;
  const join = set.kind === 'OrdinalSet' ? set.spec?.hooks?.join : undefined;
  if (!join || pod.status?.phase !== 'Running' || isTerminating(pod)) return undefined;
  // Hooks do not run in a pod that the set has only adopted. The update replaces that pod, and the
  // new pod joins.
  return hasJoined(set, pod) || isLeaving(set, pod) || !isBuiltBySet(snapshot, pod)
    ? undefined
    : { hook: join, mark: 'join' };
}

/** The value of `status.members`, or undefined without a `join` hook. */
export function joinedMembers(snapshot: Snapshot, members: readonly Member[]): string | undefined {
  const { set, pods } = snapshot;
  if (!set.spec?.hooks?.join) return undefined;
  const { isMember } = desiredOrdinals(set);
  const joined = new Set(ordinalsIn(knownMembers(set)).filter(isMember));
  for (const pod of pods) {
    if (isLeaving(set, pod)) joined.delete(ordinalOf(pod));
    else if (hasJoined(set, pod)) joined.add(ordinalOf(pod));
  }
  // OS-413: a member with empty volumes has to join again.
  for (const member of members.filter(({ unavailable }) => unavailable)) {
    if (volumeReplacementStepOf(snapshot, member, members)?.step === 'delete')
      joined.delete(member.ordinal);
  }
  return formatOrdinals([...joined]);
}

/** OS-313: in an ordered set, the next member waits until this one has joined. */
export function planJoining(snapshot: Snapshot, pod: Pod, call: HookCall): MemberDecision {
  const wait = waitForSelf('MemberJoins', podWaitKey(nameOf(pod)));
  return { actions: [hookAction(snapshot, pod, call)], blocksNextMembers: true, wait };
}
