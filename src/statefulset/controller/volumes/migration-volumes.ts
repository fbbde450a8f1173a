// The changes that a migration makes to PersistentVolumes (OS-420). The volume names come from
// annotations that tenants can write. So each function checks that the volume is bound to the
// expected PVC, and patches it only at the resourceVersion that was checked.
import type { PersistentVolume, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { persistentVolumes } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { poll } from '../../../core/client/poll.ts';
import { patchVolume, RETAIN } from '../../../core/volume-guard/guard.ts';
import { reclaimedBy } from '../../../core/volume-guard/plan/reason.ts';
import { continueVolumeReturn } from '../../../core/volume-guard/return-volume.ts';

/**
 * The annotation on the old PersistentVolume with its reclaim policy from before the migration. It
 * is stored on the volume because tenants cannot write there.
 */
const FORMER_POLICY = 'apps.ordinal.dev/former-reclaim-policy';

/** The wait occupies a worker, and without it the binding is only slower. */
const RESERVATION_MS = 3000;

const VOLUME_NAME = /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/;

async function read(client: Client, name: string): Promise<PersistentVolume | undefined> {
  if (!VOLUME_NAME.test(name)) return undefined;
  return await client.resource(persistentVolumes).get({ name }).catch(ignoring(isNotFound));
}

const namesClaim = ({ spec }: PersistentVolume, claim: PersistentVolumeClaim) =>
  spec?.claimRef?.namespace === namespaceOf(claim) && spec.claimRef.name === nameOf(claim);

const isBoundTo = (volume: PersistentVolume, claim: PersistentVolumeClaim) =>
  namesClaim(volume, claim) && volume.spec?.claimRef?.uid === uidOf(claim);

const notBound = (name: string, claim: PersistentVolumeClaim) =>
  new Error(`PersistentVolume ${name} is not bound to PVC ${keyOf(claim)}`);

/** Sets a PVC's volume to be retained when the PVC is deleted. */
export async function retainVolume(client: Client, claim: PersistentVolumeClaim): Promise<void> {
  const name = claim.spec?.volumeName ?? '';
  const volume = await read(client, name);
  if (!volume || !isBoundTo(volume, claim)) throw notBound(name, claim);
  const policy = volume.spec?.persistentVolumeReclaimPolicy ?? 'Retain';
  if (policy === 'Retain') return;
  await patchVolume(client, volume, { annotations: { [FORMER_POLICY]: policy }, spec: RETAIN });
}

/** Undoes `retainVolume`, for a volume that belongs or belonged to a PVC of this name. */
export async function restoreReclaimPolicy(
  client: Client,
  name: string,
  claim: PersistentVolumeClaim,
): Promise<void> {
  const volume = await read(client, name);
  const policy = volume?.metadata.annotations?.[FORMER_POLICY];
  if (!volume || policy === undefined || !namesClaim(volume, claim)) return;
  const spec = reclaimedBy(policy, { is: 'stored', at: 'the volume of that PVC' });
  await patchVolume(client, volume, { annotations: { [FORMER_POLICY]: null }, spec });
}

/**
 * Returns the named volume. Throws unless it is bound to `next`, or has already been reserved for
 * `claim`.
 */
export async function checkNewVolume(
  client: Client,
  name: string,
  { next, claim }: { next: PersistentVolumeClaim; claim: PersistentVolumeClaim },
): Promise<PersistentVolume> {
  const volume = await read(client, name);
  const isReserved = volume && namesClaim(volume, claim) && !volume.spec?.claimRef?.uid;
  if (volume && (isBoundTo(volume, next) || isReserved)) return volume;
  throw notBound(name, next);
}

/**
 * Reserves a volume for the PVC of this name, which is created next. If Kubernetes' volume
 * controller sees that PVC before the reservation, it tries again only at its resync, every 15 s.
 * So this waits until that controller has marked the volume Available.
 */
export async function reserveVolume(
  { client, clock }: { readonly client: Client; readonly clock: Clock },
  volume: PersistentVolume,
  claim: PersistentVolumeClaim,
): Promise<void> {
  const claimRef = { name: nameOf(claim), uid: null, resourceVersion: null };
  await patchVolume(client, volume, { spec: { claimRef } });
  const isReleased = (seen: PersistentVolume | undefined) => seen?.status?.phase !== 'Bound';
  await poll(() => read(client, nameOf(volume)), isReleased, { clock, timeoutMs: RESERVATION_MS });
}

/** Makes a volume Available again after a PVC with the name of `next` has released it. */
export async function makeVolumeAvailable(
  client: Client,
  name: string,
  next: PersistentVolumeClaim,
): Promise<void> {
  const volume = await read(client, name);
  if (volume && (!volume.spec?.claimRef || namesClaim(volume, next)))
    await continueVolumeReturn(client, name);
}
