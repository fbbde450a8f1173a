// Adds and removes the owner reference that plan/kept-claims.ts describes.
import type { OwnerReference, PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { namespacedName, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import type { MoveRecord } from '../../core/api/ordinal/move-record.ts';
import { namespaces, persistentVolumeClaims } from '../../core/api/resources.ts';
import { isNamespace, keptClaims } from './plan/kept-claims.ts';
import type { SideView } from './plan/view.ts';
import type { MoveCluster } from './site.ts';

export async function protectClaims(site: MoveCluster, claims: readonly PersistentVolumeClaim[]) {
  const name = namespaceOf(claims[0]!);
  const uid = uidOf(await site.client.resource(namespaces).get({ name }));
  const owner = { apiVersion: 'v1', kind: 'Namespace', name, uid };
  for (const claim of claims) await changeOwners(site, claim, (owners) => [...owners, owner]);
}

export async function releaseClaims(site: MoveCluster, side: SideView, record: MoveRecord) {
  for (const claim of keptClaims(side, record)) {
    await changeOwners(site, claim, (owners) =>
      owners.filter((reference) => !isNamespace(reference)),
    );
  }
}

async function changeOwners(
  { client }: MoveCluster,
  claim: PersistentVolumeClaim,
  change: (owners: readonly OwnerReference[]) => OwnerReference[],
): Promise<void> {
  const { uid, resourceVersion, ownerReferences = [] } = claim.metadata;
  const body = { metadata: { uid, resourceVersion, ownerReferences: change(ownerReferences) } };
  await client
    .resource(persistentVolumeClaims)
    .patch(namespacedName(claim), { type: 'merge', body })
    .catch(ignoring(isNotFound));
}
