// Kubernetes binds a volume to a PVC before it writes to the PVC. If a PVC that still looks unbound
// is deleted in between, the reclaim policy deletes a volume that may have somebody's files.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { keyOf, uidOf } from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../../core/api/meta/status-error.ts';
import { storageClasses } from '../../../../core/api/resources.ts';
import { findMatchingVolume } from '../../../../core/api/storage/match-volume.ts';
import type { Client } from '../../../../core/client/client.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { listVolumes } from '../../../../core/volume-guard/guard.ts';
import { rereadClaim } from './claim-identity.ts';

/** Waits while an existing volume is about to be bound to the PVC. True if it has waited. */
export async function awaitBinding(
  client: Client,
  claim: PersistentVolumeClaim,
  work: OperationContext,
): Promise<boolean> {
  if (!(await isAboutToBind(client, claim))) return false;
  const isSettled = async () => {
    const live = await rereadClaim(client, claim);
    return !live || !(await isAboutToBind(client, live)) || undefined;
  };
  const what = `PVC ${keyOf(claim)} is bound`;
  return await pollUntilDefined(isSettled, {
    what,
    signal: work.signal,
    timeoutMs: timeoutOf(work),
  });
}

async function isAboutToBind(client: Client, claim: PersistentVolumeClaim): Promise<boolean> {
  const { volumeName, storageClassName: name } = claim.spec ?? {};
  if (volumeName) return false;
  const volumes = (await listVolumes(client)) ?? [];
  if (volumes.some(({ spec }) => spec?.claimRef?.uid === uidOf(claim))) return true;
  if (!findMatchingVolume({ claim, volumes })) return false;
  const storage = name
    ? await client.resource(storageClasses).get({ name }).catch(ignoring(isNotFoundOrForbidden))
    : undefined;
  return storage?.volumeBindingMode !== 'WaitForFirstConsumer';
}
