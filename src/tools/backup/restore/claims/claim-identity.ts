// A restore identifies a PVC by its UID, because others may replace it between two requests.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isInvalid,
  isNotFound,
  isNotFoundOrConflict,
} from '../../../../core/api/meta/status-error.ts';
import {
  INCOMPLETE_RESTORE_ANNOTATION,
  restoredFromOf,
} from '../../../../core/api/ordinal/restore-marks.ts';
import { persistentVolumeClaims } from '../../../../core/api/resources.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { byNamespace } from '../../objects/claim-users.ts';
import { viewNamespace } from '../../objects/namespace-view.ts';
import type { Blockers } from '../blockers/blockers.ts';
import { deletedOrReplacedClaims } from '../plan/claim-state.ts';

const interferenceError = (claim: PersistentVolumeClaim, what: string) =>
  new OrdinalError('ORD_RESTORE', `PVC ${keyOf(claim)} was not restored, because ${what}`, {
    action: 'stop or suspend what did that, wait until it is idle, and run the same command again',
  });
const DELETED = 'it was deleted during the restore';

/** Throws OrdinalError `ORD_RESTORE` unless these very PVCs exist, and only helpers use them. */
export async function assertOnlyHelpersUse(
  client: Client,
  { claims, blockers }: { claims: readonly PersistentVolumeClaim[]; blockers: Blockers },
): Promise<void> {
  if (claims.length === 0) return;
  const view = await viewNamespace(client, namespaceOf(claims[0]!));
  for (const claim of claims) {
    const { live, user, isBlocked } = blockers.factsOf(nameOf(claim), view);
    if (!live || uidOf(live) !== uidOf(claim) || isTerminating(live))
      throw interferenceError(claim, DELETED);
    if (user) throw interferenceError(claim, `pod ${user} was started on it during the restore`);
    if (!isBlocked)
      throw interferenceError(claim, 'the pod that kept its workload from starting was deleted');
  }
}

/** Changes the metadata of this very PVC. Throws OrdinalError `ORD_RESTORE` if it was deleted. */
export async function patchClaim(client: Client, claim: PersistentVolumeClaim, metadata: object) {
  const name = namespacedName(claim);
  const body = { metadata: { uid: uidOf(claim), ...metadata } };
  const patched = await client
    .resource(persistentVolumeClaims)
    .patch(name, { type: 'strategic', body })
    .catch(ignoring((error) => isNotFoundOrConflict(error) || isInvalid(error)));
  if (!patched || isTerminating(patched)) throw interferenceError(claim, DELETED);
}

/**
 * The final check, of the PVCs that a restore has written or kept. A restore in place passes its
 * backup, whose data they must still have. Throws `ORD_RESTORE`.
 */
export async function assertClaimsStillExist(
  client: Client,
  claims: readonly PersistentVolumeClaim[],
  replacedFrom?: string,
) {
  for (const same of byNamespace(claims)) {
    const namespace = namespaceOf(same[0]!);
    const { items } = await listAll(client.resource(persistentVolumeClaims), { namespace });
    const [gone] = deletedOrReplacedClaims(same, items);
    if (gone) throw interferenceError(gone, DELETED);
    for (const live of items.filter((item) => same.some((claim) => uidOf(claim) === uidOf(item)))) {
      const other =
        live.metadata.annotations?.[INCOMPLETE_RESTORE_ANNOTATION] ?? restoredFromOf(live);
      if (replacedFrom && other && other !== replacedFrom)
        throw interferenceError(live, `another restore has written ${other} to it since`);
    }
  }
}

/** This very PVC as it is now. Undefined if it was deleted. */
export async function rereadClaim(client: Client, claim: PersistentVolumeClaim) {
  const name = namespacedName(claim);
  const live = await client.resource(persistentVolumeClaims).get(name).catch(ignoring(isNotFound));
  return live && uidOf(live) === uidOf(claim) ? live : undefined;
}
