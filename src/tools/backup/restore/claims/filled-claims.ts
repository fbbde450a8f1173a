// Records that a PVC has all data of a backup. That takes a request for the PVC and one for its
// volume, so a restore can be killed between them.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { RESTORED_FROM, restoredMarks } from '../../../../core/api/ordinal/restore-marks.ts';
import { persistentVolumeClaims } from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { isUnexamined, UNEXAMINED } from '../../../../core/volume-guard/plan/reason.ts';
import { byNamespace } from '../../objects/claim-users.ts';
import { patchClaim } from './claim-identity.ts';
import { setUnfinishedCopyAnnotation } from './new-volumes.ts';

/** On a PVC: its own UID, while its data is complete but its volume may still say otherwise. */
export const FILLED_UID = 'ordinal.dev/filled-uid';

export async function markFilled(
  client: Client,
  claim: PersistentVolumeClaim,
  {
    backup,
    ...metadata
  }: { readonly backup: string; readonly ownerReferences?: readonly object[] },
): Promise<void> {
  await setUnfinishedCopyAnnotation(client, claim, 'complete');
  const annotations = {
    ...restoredMarks(backup, uidOf(claim)),
    [UNEXAMINED]: null,
    [FILLED_UID]: null,
  };
  await patchClaim(client, claim, { ...metadata, annotations });
}

/** Completes the marks of the PVCs that a killed restore of this backup has filled. */
export async function markClaimsOfKilledRestore(
  client: Client,
  wanted: readonly KubernetesObject[],
  backup: string,
): Promise<void> {
  for (const same of byNamespace(wanted)) {
    const namespace = namespaceOf(same[0]!);
    const { items } = await listAll(client.resource(persistentVolumeClaims), { namespace });
    for (const claim of items.filter((item) => isUnexamined(item) && !isTerminating(item))) {
      const { annotations = {} } = claim.metadata;
      const isFilled =
        annotations[FILLED_UID] === uidOf(claim) && annotations[RESTORED_FROM] === backup;
      if (isFilled && same.some((other) => nameOf(other) === nameOf(claim)))
        await markFilled(client, claim, { backup });
    }
  }
}
