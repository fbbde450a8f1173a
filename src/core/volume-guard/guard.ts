// This file has the only API requests that delete a PVC, or that change whether a volume is deleted
// with its PVC.
import type { PersistentVolumeClaim, PersistentVolume } from '../api/generated/types.ts';
import { nameOf, namespacedName, uidOf, type KubernetesObject } from '../api/meta/object.ts';
import { conflict, ignoring, isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { persistentVolumes, namespaces, persistentVolumeClaims } from '../api/resources.ts';
import type { Client, ResourceClient } from '../client/client.ts';
import { listAll } from '../client/list-all.ts';
import { type LossReason, emptinessIfUnbound } from './plan/reason.ts';

/**
 * Deletes the PVC with this UID. Throws a conflict if the PVC was replaced, or if it counted as
 * empty because it was unbound, and has changed or is being bound. With `ifUnchanged`, any change
 * is a conflict.
 */
export async function deleteClaim(
  client: Client,
  claim: PersistentVolumeClaim,
  { reason, ifUnchanged }: { readonly reason: LossReason; readonly ifUnchanged?: boolean },
) {
  const { uid, resourceVersion } = claim.metadata;
  const isUnbound = reason.is === 'empty' && emptinessIfUnbound(claim) !== undefined;
  const volume = isUnbound ? await volumeBeingBound(client, claim) : undefined;
  if (volume) {
    const cause = `PersistentVolume ${nameOf(volume)} is being bound to it`;
    throw conflict(persistentVolumeClaims, nameOf(claim), cause);
  }
  const preconditions = ifUnchanged || isUnbound ? { uid, resourceVersion } : { uid };
  return await client
    .resource(persistentVolumeClaims)
    .delete(namespacedName(claim), { preconditions })
    .catch(ignoring(isNotFound));
}

/**
 * Kubernetes records a binding on the PersistentVolume first, so a PVC that looks unbound may
 * already have a volume. Undefined if it has none, or if the user may not list volumes.
 */
export async function volumeBeingBound(client: Client, claim: PersistentVolumeClaim) {
  return (await listVolumes(client))?.find(({ spec }) => spec?.claimRef?.uid === uidOf(claim));
}

/** Deletes a namespace, and so all its PVCs. */
export async function deleteNamespace(client: Client, name: string, _reason: LossReason) {
  await client.resource(namespaces).delete({ name }).catch(ignoring(isNotFound));
}

/** Deletes an object of any kind, which may be a PVC or own one. */
export async function deleteObjectAt(client: Client, path: string, _reason: LossReason) {
  const body = { propagationPolicy: 'Background' };
  await client.transport.request({ method: 'DELETE', path, body }).catch(ignoring(isNotFound));
}

/** Deletes the object with this UID, which may be a PVC or own one. Throws if it is gone. */
export async function deleteObject(
  api: ResourceClient<KubernetesObject>,
  object: KubernetesObject,
  { propagationPolicy }: { readonly reason: LossReason; readonly propagationPolicy: string },
) {
  const { uid, resourceVersion } = object.metadata;
  // Nobody was asked about an unbound PVC, so it must not have got a volume since.
  const isUnbound = object.kind === 'PersistentVolumeClaim' && emptinessIfUnbound(object);
  const preconditions = isUnbound ? { uid, resourceVersion } : { uid };
  await api.delete(namespacedName(object), { propagationPolicy, preconditions });
}

interface VolumeChange {
  readonly annotations?: Readonly<Record<string, string | null>>;
  readonly spec?: object;
}

/** Throws a conflict if the volume has changed since it was read. */
export async function patchVolume(
  client: Client,
  volume: PersistentVolume,
  { annotations = {}, spec = {} }: VolumeChange,
) {
  const { name = '', resourceVersion } = volume.metadata;
  const body = { metadata: { resourceVersion, annotations }, spec };
  return await client.resource(persistentVolumes).patch({ name }, { type: 'merge', body });
}

export const isRetained = ({ spec }: PersistentVolume) =>
  (spec?.persistentVolumeReclaimPolicy ?? 'Retain') === 'Retain';

export const RETAIN = { persistentVolumeReclaimPolicy: 'Retain' };

export const readVolume = (client: Client, name: string) =>
  client.resource(persistentVolumes).get({ name }).catch(ignoring(isNotFound));

/**
 * The PersistentVolume whose `claimRef` has this PVC's UID. `spec.volumeName` alone is not trusted,
 * because a tenant can name any volume there.
 */
export async function volumeOfClaim(client: Client, claim: PersistentVolumeClaim) {
  const name = claim.spec?.volumeName;
  const volume = name ? await readVolume(client, name) : undefined;
  return volume?.spec?.claimRef?.uid === uidOf(claim) ? volume : undefined;
}

/** Lets the volume outlive its PVC. Returns false if the PVC has none. */
export async function keepVolume(client: Client, claim: PersistentVolumeClaim): Promise<boolean> {
  const volume = await volumeOfClaim(client, claim);
  if (volume && !isRetained(volume)) await patchVolume(client, volume, { spec: RETAIN });
  return volume !== undefined;
}

/** Lists all PersistentVolumes. Returns undefined if the user may not list them. */
export async function listVolumes(
  client: Client,
): Promise<readonly PersistentVolume[] | undefined> {
  return (await listAll(client.resource(persistentVolumes), {}).catch(ignoring(isForbidden)))
    ?.items;
}
