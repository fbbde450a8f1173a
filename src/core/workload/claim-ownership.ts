// Transfers the PVCs that a replaced set owned to the new set, so that `whenDeleted: Delete` still
// applies. The controllers cannot be relied on for this: they only look at PVCs that have a pod,
// and Kubernetes' controller does not notice when the garbage collector releases a PVC.
import type { PersistentVolumeClaim } from '../api/generated/types.ts';
import {
  controllerReference,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../api/meta/object.ts';
import { ignoring, isForbidden, isInvalid, isNotFound } from '../api/meta/status-error.ts';
import type { AnySet } from '../api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../api/resources.ts';
import type { Client } from '../client/client.ts';

/** Before Kubernetes 1.31, a StatefulSet was an owner of its PVCs, but not their controller. */
export const isClaimOwnedBy = ({ metadata }: PersistentVolumeClaim, set: AnySet) =>
  metadata.ownerReferences?.some(({ uid }) => uid === uidOf(set)) === true;

/** Resolves with undefined for a user who may not list PVCs. */
export async function claimsOwnedBy(
  set: AnySet,
  client: Client,
): Promise<PersistentVolumeClaim[] | undefined> {
  const api = client.resource(persistentVolumeClaims);
  const list = await api.list({ namespace: namespaceOf(set) }).catch(ignoring(isForbidden));
  return list?.items.filter((claim) => isClaimOwnedBy(claim, set));
}

/**
 * Makes `owner` the owner of the PVCs. Resolves with a warning if a missing permission may have
 * left some PVCs without an owner.
 */
export async function transferClaimOwnership(
  claims: readonly Pick<PersistentVolumeClaim, 'metadata'>[] | undefined,
  owner: AnySet,
  client: Client,
): Promise<string | undefined> {
  const consequence =
    'A PVC without an owner is kept when the set is deleted, despite whenDeleted: Delete.';
  if (!claims) {
    if (owner.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted !== 'Delete')
      return undefined;
    return `You may not list PVCs, so some of them may have no owner now. ${consequence}`;
  }
  const api = client.resource(persistentVolumeClaims);
  const ownerReferences = [controllerReference(owner)];
  const refused: string[] = [];
  for (const claim of claims) {
    const name = namespacedName(claim);
    const body = { metadata: { uid: uidOf(claim), ownerReferences } };
    try {
      await api.patch(name, { type: 'strategic', body });
    } catch (error) {
      if (isForbidden(error)) refused.push(nameOf(claim));
      // The patch is invalid if the PVC has been replaced, or has another controller by now.
      else if (!isInvalid(error) && !isNotFound(error)) throw error;
    }
  }
  if (refused.length === 0) return undefined;
  return `You may not patch PVCs, so these may have no owner now: ${refused.join(', ')}. ${consequence}`;
}
