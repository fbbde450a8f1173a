// Finds the PVCs of a pod, including those of generic ephemeral volumes.
import type { PersistentVolumeClaim, Pod, Volume } from '../../generated/types.ts';
import { isControlledBy, keyOf, nameOf, namespaceOf } from '../../meta/object.ts';

/** The claim behind a volume; undefined for volumes of other kinds. */
export function claimNameOf(pod: Pod, volume: Volume): string | undefined {
  const { name, persistentVolumeClaim, ephemeral } = volume;
  return persistentVolumeClaim?.claimName ?? (ephemeral ? `${nameOf(pod)}-${name}` : undefined);
}

export function claimNames(pod: Pod): string[] {
  return (pod.spec?.volumes ?? []).flatMap((volume) => claimNameOf(pod, volume) ?? []);
}

/**
 * Returns an error message if the PVC has the name of one of the pod's generic ephemeral volumes
 * but is not controlled by the pod.
 */
export function foreignClaimFault(pod: Pod, claim: PersistentVolumeClaim): string | undefined {
  const isOfClaim = (volume: Volume) =>
    volume.ephemeral && claimNameOf(pod, volume) === nameOf(claim);
  if (!pod.spec?.volumes?.some(isOfClaim) || isControlledBy(claim, pod)) return undefined;
  return `PVC ${keyOf(claim)} was not created for pod ${keyOf(pod)} (pod is not owner)`;
}

/** Returns `namespace/name` for each PVC of the pod. */
export function claimKeys(pod: Pod): string[] {
  return claimNames(pod).map((name) => `${namespaceOf(pod)}/${name}`);
}
