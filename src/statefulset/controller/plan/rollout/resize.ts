// Resizes pods in place when an update changes only their CPU and memory (OS-315 … OS-317).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { memberTemplate } from '../../../../core/api/ordinal/overrides.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { templateAtRevision } from '../../../../core/workload/plan/revision-data.ts';
import { needsMigration } from '../claims.ts';
import { RESIZING_ANNOTATION } from '../identity.ts';
import type { Member } from '../member.ts';
import { matchesOverridesAndVolumes } from '../new-pod.ts';
import type { Action, Snapshot } from '../snapshot.ts';
import { awaitsRestart } from '../volumes/held-growth.ts';
import { differInComputeOnly, withTemplateResources } from './resized-pod.ts';

/** The annotation value for a member that cannot be resized in place to this revision. */
export const resizeRefusedAnnotation = (revision: string): string => `refused ${revision}`;

/** The actions that are due, possibly none. Returns undefined if the pod has to be replaced. */
export function resizeMember(
  snapshot: Snapshot,
  { pod, ordinal }: Member,
): readonly Action[] | undefined {
  const resized = pod && resizedPod(snapshot, pod, ordinal);
  if (!resized) return undefined;
  const revision = nameOf(snapshot.revisions.update);
  if (resized !== pod) return [{ type: 'resize-pod', pod: resized, revision }];
  const { conditions } = pod.status ?? {};
  const pending = findCondition(conditions, 'PodResizePending');
  // The request exceeds the node's capacity.
  if (pending?.reason === 'Infeasible') return undefined;
  const isSeen = pod.status?.observedGeneration === pod.metadata.generation;
  const inProgress = findCondition(conditions, 'PodResizeInProgress');
  // The kubelet accepted the resize but cannot apply it, for example because the new limit is below
  // the memory in use.
  if (isSeen && inProgress?.reason === 'Error') return undefined;
  const isDone = isSeen && !pending && !inProgress;
  return isDone ? [{ type: 'finish-resize', pod, revision }] : [];
}

/** True if the member can be updated by an in-place resize, without a restart. */
export function isResizable(snapshot: Snapshot, pod: Pod, ordinal: number): boolean {
  return resizedPod(snapshot, pod, ordinal) !== undefined;
}

/** Whether the member's resize is already in progress. */
export function isBeingResized(snapshot: Snapshot, { pod, ordinal }: Member): boolean {
  if (pod?.metadata.annotations?.[RESIZING_ANNOTATION] === undefined) return false;
  return isResizable(snapshot, pod, ordinal);
}

/** The pod with the update's resources, or the same object if it already specifies them. */
function resizedPod(snapshot: Snapshot, pod: Pod, ordinal: number): Pod | undefined {
  const { set, revisions } = snapshot;
  const policy = set.spec?.updateStrategy?.rollingUpdate?.podUpdatePolicy;
  if (policy !== 'InPlaceIfPossible' || !matchesOverridesAndVolumes(set, pod, ordinal))
    return undefined;
  const { metadata, status } = pod;
  if (
    metadata.annotations?.[RESIZING_ANNOTATION] ===
    resizeRefusedAnnotation(nameOf(revisions.update))
  )
    return undefined;
  // Completion can be detected only if the kubelet reports `observedGeneration`.
  if (status?.observedGeneration === undefined || needsMigration(snapshot, ordinal))
    return undefined;
  if (awaitsRestart(snapshot, pod, ordinal)) return undefined;
  const built = revisions.known?.find((revision) => nameOf(revision) === revisionOf(pod));
  if (!built) return undefined;
  const before = memberTemplate(set, ordinal, templateAtRevision(set, built));
  const wanted = memberTemplate(set, ordinal, templateAtRevision(set, revisions.update));
  return differInComputeOnly(before, wanted) ? withTemplateResources(pod, wanted) : undefined;
}
