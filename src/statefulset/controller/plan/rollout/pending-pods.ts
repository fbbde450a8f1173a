// Judges pods that are Pending without an error (OS-341). Such a pod may only wait for a node or
// an image, which says nothing about its template.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isConditionTrue } from '../../../../core/api/meta/conditions.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { uidOf } from '../../../../core/api/meta/object.ts';
import { progressDeadlineSeconds } from '../../../../core/api/ordinal/any-set.ts';
import { claimNames } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import {
  brokenFromMs,
  pastPendingFromMs,
  runningSteadilyFromMs,
  waitsForNode,
} from '../../../../core/workload/plan/pod-health.ts';
import { isPending } from '../../../../core/workload/plan/pod-state.ts';
import { containerStatusesOf } from '../../../../core/workload/plan/working-pods.ts';
import type { Snapshot } from '../snapshot.ts';
import { mayFitOtherNodes } from './placement.ts';
import { waitsForDroppedVolume } from './unstartable.ts';

export const hasLostVolume = ({ set, claim, lostForMs }: Snapshot, pod: Pod) =>
  claimNames(set, ordinalOf(pod))
    .flatMap((name) => claim(name) ?? [])
    .some((pvc) => lostForMs?.has(uidOf(pvc)));

/** True if the update revision may remove what has kept the pod Pending for too long. */
export function editMayHelp(snapshot: Snapshot, pod: Pod): boolean {
  const { set, nowMs } = snapshot;
  if (brokenFromMs(pod, nowMs) > nowMs) return false;
  return waitsForNode(pod) ? mayFitOtherNodes(snapshot, pod) : waitsForDroppedVolume(set, pod);
}

/**
 * True if the `updated` pods have got past what keeps this one Pending. They must have run for a
 * while, because nodes and images do not arrive for all pods at the same moment.
 */
export function isLeftBehind(snapshot: Snapshot, pod: Pod, updated: readonly Pod[]): boolean {
  const { set, nowMs } = snapshot;
  if (updated.length === 0 || updated.some((candidate) => pastPendingFromMs(candidate) > nowMs))
    return false;
  if (brokenFromMs(pod, nowMs) > nowMs) return false;
  if (waitsForDroppedVolume(set, pod)) return true;
  // A pod that ran before this one was created has not met the same obstacle.
  const createdMs = parseTime(pod.metadata.creationTimestamp) ?? 0;
  if (updated.every((candidate) => runningSteadilyFromMs(candidate) < createdMs)) return false;
  if (waitsForNode(pod)) return mayFitOtherNodes(snapshot, pod);
  return !mayBePulling(pod) || pullDeadlineMs(snapshot, pod) <= nowMs;
}

const pullDeadlineMs = ({ set, nowMs }: Snapshot, pod: Pod) =>
  brokenFromMs(pod, nowMs) + secondsToMs(progressDeadlineSeconds(set));

/** No event announces that a pull has taken too long. */
export function nextPullDeadlineMs(snapshot: Snapshot): number | undefined {
  const times = snapshot.pods
    .filter((pod) => isPending(pod) && mayBePulling(pod))
    .map((pod) => pullDeadlineMs(snapshot, pod))
    .filter((atMs) => atMs > snapshot.nowMs);
  return times.length > 0 ? Math.min(...times) : undefined;
}

/** Its volumes are mounted, and no container runs. */
const mayBePulling = (pod: Pod) =>
  isConditionTrue(pod.status?.conditions, 'PodReadyToStartContainers') &&
  !containerStatusesOf(pod).some(({ state }) => state?.running);
