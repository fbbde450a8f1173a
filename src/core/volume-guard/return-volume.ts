// Unbinds a volume that may contain somebody's files, without triggering its reclaim policy. The
// progress is recorded on the PersistentVolume, whose policy is Retain until the last step.
import type { PersistentVolumeClaim, PersistentVolume } from '../api/generated/types.ts';
import { keyOf, nameOf, uidOf } from '../api/meta/object.ts';
import { ignoring, isForbidden, isConflict } from '../api/meta/status-error.ts';
import { systemClock, type Clock } from '../base/clock.ts';
import { errorMessage } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import { poll } from '../client/poll.ts';
import {
  readVolume,
  listVolumes,
  patchVolume,
  deleteClaim,
  volumeOfClaim,
  RETAIN,
  isRetained,
} from './guard.ts';
import {
  BOUND_BY_CONTROLLER,
  emptinessIfUnbound,
  isProvisioned,
  type LossReason,
  reclaimedBy,
} from './plan/reason.ts';

/**
 * The annotation on a PersistentVolume that is temporarily retained. It holds the former reclaim
 * policy and the UID of our PVC.
 */
const HELD = 'ordinal.dev/held';
/**
 * The annotation on a provisioned volume that was given back because it was not confirmed to be
 * empty. It names the PVC that was bound to it.
 */
export const REFUSED = 'ordinal.dev/refused-for';
const RETURN_MS_MAX = 60_000;

/** Retains the volume of an unexamined PVC. Returns it, or undefined if the PVC has none. */
export async function retainUnexaminedVolume(client: Client, claim: PersistentVolumeClaim) {
  const volume = await volumeOfClaim(client, claim);
  if (!volume || (formerPolicyOf(volume) && isRetained(volume))) return volume;
  const held = `${volume.spec?.persistentVolumeReclaimPolicy ?? 'Retain'} ${uidOf(claim)}`;
  return await patchVolume(client, volume, { annotations: { [HELD]: held }, spec: RETAIN });
}

/** Undoes `retainUnexaminedVolume`. */
export async function unretainVolume(
  client: Client,
  claim: PersistentVolumeClaim,
  reason: LossReason,
) {
  const volume = await volumeOfClaim(client, claim);
  const policy = volume && formerPolicyOf(volume);
  if (policy)
    await patchVolume(client, volume, {
      annotations: { [HELD]: null },
      spec: reclaimedBy(policy, reason),
    });
}

/** Deletes the PVC without triggering the reclaim policy. `continueVolumeReturn` does the rest. */
export async function beginVolumeReturn(
  client: Client,
  claim: PersistentVolumeClaim,
): Promise<void> {
  const volume = await retainUnexaminedVolume(client, claim);
  // Leave a volume that was provisioned for this PVC in the Released phase. If it became Available,
  // any other PVC could bind to it.
  if (volume && isProvisioned(claim))
    await patchVolume(client, volume, { annotations: { [HELD]: null, [REFUSED]: keyOf(claim) } });
  const reason = emptinessIfUnbound(claim) ?? { is: 'stored', at: 'its retained volume' };
  await deleteClaim(client, claim, { reason });
}

/**
 * The reclaim policy to put back on a held volume. Undefined if the volume is not held, or if
 * another PVC has bound it meanwhile, in which case it stays retained.
 */
function formerPolicyOf({ metadata, spec }: PersistentVolume): string | undefined {
  const [policy, uid] = metadata.annotations?.[HELD]?.split(' ') ?? [];
  return (spec?.claimRef?.uid ?? uid) === uid ? policy : undefined;
}

/**
 * Takes one step to return the volume to its state before it was bound, and returns true when that
 * is done. The original reclaim policy is restored last, because a provisioner would delete a
 * Released volume whose policy is Delete.
 */
export async function continueVolumeReturn(client: Client, name: string): Promise<boolean> {
  const volume = await readVolume(client, name);
  if (!volume || !formerPolicyOf(volume)) return true;
  const {
    metadata: { annotations = {} },
    spec,
    status,
  } = volume;
  if (status?.phase === 'Available' && !spec?.claimRef?.uid) {
    const policy = { persistentVolumeReclaimPolicy: formerPolicyOf(volume) };
    await patchVolume(client, volume, { annotations: { [HELD]: null }, spec: policy });
    return true;
  }
  if (status?.phase === 'Released' && spec?.claimRef?.uid) {
    const claimRef =
      BOUND_BY_CONTROLLER in annotations ? null : { uid: null, resourceVersion: null };
    await patchVolume(client, volume, {
      annotations: { [BOUND_BY_CONTROLLER]: null },
      spec: { claimRef },
    });
  }
  return false;
}

async function finishReturn(client: Client, name: string, clock: Clock): Promise<void> {
  const step = () => continueVolumeReturn(client, name).catch(ignoring(isConflict));
  await poll(step, Boolean, { clock, timeoutMs: RETURN_MS_MAX });
}

/** Finishes giving back the volumes that a killed command has left retained. */
export async function finishVolumeReturns(client: Client, clock = systemClock): Promise<void> {
  for (const volume of (await listVolumes(client)) ?? []) {
    if (formerPolicyOf(volume) && volume.status?.phase !== 'Bound')
      await finishReturn(client, nameOf(volume), clock).catch(ignoring(isForbidden));
  }
}

/** Gives back the volume of a PVC that no pod uses any more. Returns a sentence on the result. */
export async function returnVolume(
  client: Client,
  claim: PersistentVolumeClaim,
  clock = systemClock,
): Promise<string> {
  const name = claim.spec?.volumeName ?? '';
  try {
    await beginVolumeReturn(client, claim);
  } catch (error) {
    return claimLeftBoundText(claim, errorMessage(error));
  }
  await finishReturn(client, name, clock);
  const { spec, status } = (await readVolume(client, name)) ?? {};
  return `PersistentVolume ${name} was given back with its files: it is ${status?.phase}, with the reclaim policy ${spec?.persistentVolumeReclaimPolicy}`;
}

export const claimLeftBoundText = (claim: PersistentVolumeClaim, cause: string) =>
  `PVC ${keyOf(claim)} is left, because its volume may have somebody's files (${cause}); delete it only when PersistentVolume ${claim.spec?.volumeName} has the reclaim policy Retain`;
