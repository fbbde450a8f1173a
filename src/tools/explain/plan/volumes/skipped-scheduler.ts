// Explains a PVC that waits for the scheduler, although its pod already has a node.
import { SELECTED_NODE } from '../../../../cluster/controllers/scheduler/plan/pod-volumes.ts';
import { setsNodeName } from '../../../../core/api/core/pod/sets-node-name.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { controllerOf, isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { classOf, waitsForConsumer } from '../../../../core/api/storage/match-volume.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { kubectl } from '../command.ts';
import { findNamed, newestEvent, type ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';

export const OF_SKIPPED_SCHEDULER = ['SchedulerSkipped', 'ClaimAfterScheduling'];

const HOSTNAME = 'kubernetes.io/hostname';
/** Pods and PVCs are read one after the other, so a new PVC may only seem to be left behind. */
const SETTLED_MS = 30_000;

function waitsForScheduler(claim: PersistentVolumeClaim, facts: ClusterFacts): boolean {
  const { metadata, spec, status } = claim;
  if (status?.phase !== 'Pending' || spec?.volumeName || metadata.annotations?.[SELECTED_NODE])
    return false;
  // Few users may read StorageClasses, but the PVC's event tells the same.
  return facts.storageClasses
    ? waitsForConsumer(findNamed(facts.storageClasses, classOf(claim)))
    : !!newestEvent(facts, claim, ({ reason }) => reason === 'WaitForFirstConsumer');
}

export function explainSkippedScheduler(
  claim: PersistentVolumeClaim,
  facts: ClusterFacts,
): Reason | undefined {
  if (!waitsForScheduler(claim, facts)) return undefined;
  const users = facts.pods.filter(
    (pod) =>
      pod.status?.phase === 'Pending' &&
      !isTerminating(pod) &&
      claimNames(pod).includes(nameOf(claim)),
  );
  const [pod] = users;
  const node = pod?.spec?.nodeName;
  if (!pod || !node || users.some(({ spec }) => !spec?.nodeName)) return undefined;
  const since = claim.metadata.creationTimestamp;
  const waits = `PVC ${nameOf(claim)} is never bound: its StorageClass ${classOf(claim)} waits for the scheduler`;
  if (setsNodeName(pod) === false) {
    if (facts.nowMs - (parseTime(since) ?? 0) < SETTLED_MS) return undefined;
    return makeReason('ClaimAfterScheduling', {
      message: `${waits}, which placed pod ${nameOf(pod)} before this PVC was created`,
      since,
      opens: `delete the pod, which has not started${controllerOf(pod) ? '' : ', and create it again'}:`,
      commands: [kubectl('delete', pod)],
    });
  }
  const label = findNamed(facts.nodes, node)?.metadata.labels?.[HOSTNAME] ?? node;
  const edit = `in the manifest, replace nodeName with nodeSelector: {${HOSTNAME}: ${label}}`;
  return makeReason('SchedulerSkipped', {
    message: `${waits}, and pod ${nameOf(pod)} skips the scheduler with nodeName`,
    since,
    ...(controllerOf(pod)
      ? { opens: edit }
      : {
          opens: `${edit}. These fields of a pod are immutable, so delete the pod, which has not started, and create it again:`,
          commands: [kubectl('delete', pod)],
        }),
    ofTemplate: true,
  });
}
