// Tracks the members in which `hooks.leave` has started but not succeeded (OS-308). Such a member
// may be partly removed from its application's cluster. `status.leavingMembers` therefore remembers
// it even after its pod is gone, and its next pod continues to leave instead of joining.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet, AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import {
  CANCEL_LEAVE,
  hasLeft,
  isLeaveCancelled,
  isLeaving,
  LEAVE_FAILED,
  LEAVING_ANNOTATION,
} from '../../../../core/api/ordinal/hook-marks.ts';
import { claimNames, desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import {
  formatOrdinals,
  ordinalsIn,
  parseOrdinals,
} from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { retentionPolicy } from '../../../../core/api/ordinal/retention-policy.ts';
import type { Snapshot, PlanStage } from '../snapshot.ts';
import { migrationClaimName } from '../volumes/migration.ts';

/** The ordinals in `status.leavingMembers` that have no pod but still have a PVC. */
export function leavingWithoutPod({ set, pods, claim }: Snapshot): number[] {
  if (set.status?.leavingMembers === undefined) return [];
  const present = new Set(pods.map(ordinalOf));
  const exists = (name: string) => {
    const found = claim(name) ?? claim(migrationClaimName(name));
    return found !== undefined && !isTerminating(found);
  };
  return ordinalsIn(parseOrdinals(set.status.leavingMembers)).filter(
    (ordinal) => !present.has(ordinal) && claimNames(set, ordinal).some(exists),
  );
}

/** The new pod of a member, marked if that member has yet to finish leaving. */
export function withLeavingMark(snapshot: Snapshot, pod: Pod): Pod {
  if (!leavingWithoutPod(snapshot).includes(ordinalOf(pod))) return pod;
  const annotations = { ...pod.metadata.annotations, [LEAVING_ANNOTATION]: 'true' };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

/** Avoids scanning the pods, possibly thousands, of a set that cannot have leaving members. */
const mayHaveLeaving = ({ spec, status }: AnySet) =>
  spec?.hooks?.leave !== undefined ||
  status?.leavingMembers !== undefined ||
  findCondition(status?.conditions, 'Progressing')?.reason === 'Leaving';

export const leavingPods = ({ set, pods }: Snapshot): Pod[] =>
  mayHaveLeaving(set) ? pods.filter((pod) => isLeaving(set, pod)) : [];

/** Adds `leavingMembers` to the status. The status is stored before `stages` are carried out. */
export function withLeavingMembers(
  status: AnySetStatus,
  snapshot: Snapshot,
  stages: readonly PlanStage[],
): AnySetStatus {
  if (!mayHaveLeaving(snapshot.set)) return status;
  const called = stages
    .flatMap(({ tasks }) => tasks.flatMap(({ actions }) => actions))
    .flatMap((action) =>
      action.type === 'run-hook' && action.call.mark === 'leave' ? [action.pod] : [],
    );
  const unfinished = leavingPods(snapshot).filter(
    (pod) => !hasLeft(pod) && !isLeaveCancelled(snapshot.set, pod),
  );
  const ordinals = [...[...called, ...unfinished].map(ordinalOf), ...leavingWithoutPod(snapshot)];
  if (ordinals.length === 0) return status;
  return { ...status, leavingMembers: formatOrdinals([...new Set(ordinals)]) };
}

/** What the hook reported when it failed; undefined: it has not failed in this pod. */
export const leaveFailure = ({ metadata }: Pod) =>
  metadata.annotations?.[LEAVE_FAILED]?.replace(/^\S+ /, '');

/** Why a pod that is marked as leaving is still there. */
export function leaveObstacle(set: AnySet, pod: Pod): string {
  if (hasLeft(pod)) return 'hooks.leave has succeeded';
  if (isLeaveCancelled(set, pod)) {
    const join = set.spec?.hooks?.join ? ' and hooks.join has succeeded' : '';
    return `the cancellation takes effect when no call of hooks.leave is running${join}`;
  }
  if (!set.spec?.hooks?.leave) return 'hooks.leave was removed before it succeeded';
  const failure = leaveFailure(pod);
  return failure === undefined
    ? 'hooks.leave has begun and has not succeeded yet'
    : `hooks.leave has failed (${failure})`;
}

/**
 * The message for the condition `Progressing` if the spec includes a member that is still leaving.
 */
export function stillLeavingMessage(snapshot: Snapshot): string | undefined {
  const { set } = snapshot;
  const pod = leavingPods(snapshot).find((leavingPod) =>
    desiredOrdinals(set).isMember(ordinalOf(leavingPod)),
  );
  if (!pod) return undefined;
  const name = nameOf(pod);
  if (hasLeft(pod)) return `pod ${name} has left (hooks.leave), and returns as a new member`;
  const state = `pod ${name} is still leaving, although the spec asks for it again: ${leaveObstacle(set, pod)}`;
  if (isLeaveCancelled(set, pod)) return state;
  const isAtRisk = set.spec?.hooks?.leave && retentionPolicy(set).whenScaled === 'Delete';
  const risk = isAtRisk ? '. If the hook succeeds, its PVCs are deleted' : '';
  return `${state}${risk}. To keep the member with its data, annotate the pod with ${CANCEL_LEAVE}=true`;
}
