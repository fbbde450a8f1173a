// A claim that a scheduled pod names is not removed before that pod is gone (SS-871).
import { claimKeys } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { keyOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { persistentVolumeClaims, pods } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createProtectionController, watchReferencingObjects } from './protection-controller.ts';

const BY_CLAIM = 'protected-claim';

/** True if the kubelet has finished terminating the pod, or it was force-deleted. */
function isShutDown({ metadata }: Pod): boolean {
  return metadata.deletionTimestamp !== undefined && metadata.deletionGracePeriodSeconds === 0;
}

/**
 * True while a scheduled pod protects a PVC. A pod that has shut down does not protect a PVC that
 * it owns, because a foreground deletion would deadlock. Upstream makes this exception only for
 * ephemeral volumes. In upstream, the PVC of a pod that is being scaled away (SS-253) therefore
 * stays forever if its set is deleted in the foreground (SS-608).
 */
function holds(pod: Pod, claim: PersistentVolumeClaim): boolean {
  if ((pod.spec?.nodeName ?? '') === '') return false;
  const isOwner = claim.metadata.ownerReferences?.some(({ uid }) => uid === uidOf(pod)) ?? false;
  return !(isOwner && isShutDown(pod));
}

export function createClaimProtectionController(context: ControllerContext): Runnable {
  const informer = context.informers.informer(pods);
  informer.addIndex(BY_CLAIM, claimKeys);

  /**
   * Checks the cached pods first, and then the API server, because the cache may lack a pod that
   * was just scheduled.
   */
  const isInUse = async (claim: PersistentVolumeClaim): Promise<boolean> => {
    const key = keyOf(claim);
    if (informer.lister.byIndex(BY_CLAIM, key).some((pod) => holds(pod, claim))) return true;
    const live = await context.client.resource(pods).list({ namespace: namespaceOf(claim) });
    return live.items.some((pod) => claimKeys(pod).includes(key) && holds(pod, claim));
  };

  return createProtectionController(context, {
    name: 'persistentvolumeclaim-protection',
    resource: persistentVolumeClaims,
    finalizer: 'kubernetes.io/pvc-protection',
    isInUse,
    users: [
      watchReferencingObjects(informer, (previous, pod) =>
        !pod || (isShutDown(pod) && !isShutDown(previous)) ? claimKeys(previous) : [],
      ),
    ],
  });
}
