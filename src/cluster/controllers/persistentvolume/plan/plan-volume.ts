// What a volume needs next (SS-861, SS-869, SS-870), from the volume and its claim. Pure.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import { isLocallyProvisioned, PROVISIONED_BY } from '../../../../core/api/storage/volume-disk.ts';
import { annotationOf, BOUND_BY_CONTROLLER, withoutAnnotation } from './volume-facts.ts';

export type VolumeStep =
  | { readonly do: 'nothing' }
  | { readonly do: 'set-phase'; readonly phase: 'Available' | 'Bound' }
  /** The PVC's sync completes the binding. */
  | { readonly do: 'sync-claim' }
  /** The claim is gone: phase Released, then the reclaim policy. */
  | { readonly do: 'release'; readonly reclaim: ReclaimAction }
  /** The PVC is bound to another volume, so undo this volume's binding. */
  | { readonly do: 'unbind'; readonly volume: PersistentVolume };

export type ReclaimAction =
  | { readonly do: 'keep' }
  | { readonly do: 'delete' }
  | { readonly do: 'fail'; readonly reason: string; readonly message: string };

/**
 * Plans the next step for a PV. `claim` is the PVC with the name in its claimRef, and may have a
 * different UID.
 */
export function planVolume(
  volume: PersistentVolume,
  claim: PersistentVolumeClaim | undefined,
): VolumeStep {
  const owner = volume.spec?.claimRef;
  if (owner === undefined || (owner.uid ?? '') === '') {
    return { do: 'set-phase', phase: 'Available' };
  }
  if (!claim || uidOf(claim) !== owner.uid) return { do: 'release', reclaim: reclaimOf(volume) };
  const taken = claim.spec?.volumeName ?? '';
  if (taken === '') return { do: 'sync-claim' };
  if (taken === nameOf(volume)) return { do: 'set-phase', phase: 'Bound' };
  const policy = volume.spec?.persistentVolumeReclaimPolicy;
  if (annotationOf(volume, PROVISIONED_BY) !== '' && policy === 'Delete') {
    return { do: 'release', reclaim: reclaimOf(volume) };
  }
  return { do: 'unbind', volume: unbound(volume) };
}

/**
 * Undoes a binding. Removes the whole claimRef if this controller set it, and otherwise only the
 * claimRef's UID and resourceVersion.
 */
function unbound(volume: PersistentVolume): PersistentVolume {
  const { claimRef, ...spec } = volume.spec ?? {};
  if (annotationOf(volume, BOUND_BY_CONTROLLER) !== '') {
    return withoutAnnotation({ ...volume, spec }, BOUND_BY_CONTROLLER);
  }
  const { uid: _uid, resourceVersion: _version, ...reference } = claimRef ?? {};
  return { ...volume, spec: { ...spec, claimRef: reference } };
}

/**
 * SS-869: decides how to reclaim a released volume. As with upstream's test plugin, a hostPath
 * volume is deleted only if it is below /tmp.
 */
function reclaimOf(volume: PersistentVolume): ReclaimAction {
  const name = nameOf(volume);
  const { persistentVolumeReclaimPolicy: policy, hostPath } = volume.spec ?? {};
  if (policy === 'Recycle') {
    const message = 'No recycler plugin found for the volume!';
    return { do: 'fail', reason: 'VolumeFailedRecycle', message };
  }
  if (policy !== 'Delete') return { do: 'keep' };
  if (isLocallyProvisioned(volume)) return { do: 'delete' };
  // The external provisioner that created the volume deletes it.
  if (annotationOf(volume, PROVISIONED_BY) !== '') return { do: 'keep' };
  const reason = 'VolumeFailedDelete';
  if (hostPath === undefined) {
    const why = 'no deletable volume plugin matched';
    const message = `error getting deleter volume plugin for volume "${name}": ${why}`;
    return { do: 'fail', reason, message };
  }
  if (/^\/tmp\/.+/.test(hostPath.path) && !hostPath.path.includes('..')) return { do: 'delete' };
  const message = `host_path deleter only supports /tmp/.+ but received provided ${hostPath.path}`;
  return { do: 'fail', reason, message };
}
