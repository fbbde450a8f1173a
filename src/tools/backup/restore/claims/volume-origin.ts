// Notes on each restored volume where its data is from. If the PVC is deleted before the next
// backup, `ordinal reassign` passes that note on, and the backup reports no break.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { StatusError } from '../../../../core/api/meta/status-error.ts';
import { originMark } from '../../../../core/api/ordinal/data-origin.ts';
import { restoredFromOf } from '../../../../core/api/ordinal/restore-marks.ts';
import type { Client } from '../../../../core/client/client.ts';
import { retryOnConflict } from '../../../../core/client/retry-on-conflict.ts';
import { patchVolume, volumeOfClaim } from '../../../../core/volume-guard/guard.ts';
import { rereadClaim } from './claim-identity.ts';

/** Kubernetes writes to a PersistentVolume a few times while it binds it. */
const TRIES_MAX = 5;

/** A refusal is ignored, because a tenant may not write the note, and the data is restored. */
export async function noteOriginOnVolumes(
  client: Client,
  claims: readonly PersistentVolumeClaim[],
): Promise<void> {
  try {
    for (const written of claims)
      await retryOnConflict(TRIES_MAX, () => noteOrigin(client, written));
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
  }
}

async function noteOrigin(client: Client, written: PersistentVolumeClaim): Promise<void> {
  const claim = await rereadClaim(client, written);
  if (!claim || restoredFromOf(claim) === undefined) return;
  const volume = await volumeOfClaim(client, claim);
  if (volume) await patchVolume(client, volume, { annotations: originMark(claim, nameOf(volume)) });
}
