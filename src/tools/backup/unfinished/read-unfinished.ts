// Finds unfinished restores together with the owners that they have suspended.
import { ignoring, isForbidden } from '../../../core/api/meta/status-error.ts';
import type { Client } from '../../../core/client/client.ts';
import { listPods } from '../../../core/client/list-pods.ts';
import { findOwners } from '../../owners/find-owners.ts';
import { isSuspended, isSuspendedFor } from '../../owners/plan/suspension.ts';
import { listWorkloads, claimWorkloads, readWorkloadOwners } from '../objects/claim-workloads.ts';
import type { NamespaceView } from '../objects/namespace-view.ts';
import { type UnfinishedRestore, findUnfinishedRestores } from '../plan/unfinished-restore.ts';

/**
 * Returns the unfinished restores that these pods and PVCs show. It sends API requests only if
 * there is one.
 */
export async function readUnfinishedRestores(
  client: Client,
  { pods, claims }: NamespaceView,
): Promise<UnfinishedRestore[]> {
  const restores: UnfinishedRestore[] = [];
  for (const restore of findUnfinishedRestores({ pods, claims })) {
    const live = await listWorkloads(client, restore.namespace);
    const workloads = claimWorkloads(restore.claimNames, { live, stored: [], pods: [] });
    // An operator that creates pods directly can now be found only through the owners of its PVCs.
    const ofClaims =
      restore.claims.length > 0 ? (await findOwners(client, restore.claims)).owners : [];
    const owners = new Map(
      [...ofClaims, ...(await readWorkloadOwners(client, workloads))].map((owner) => [
        owner.title,
        owner,
      ]),
    );
    const suspended = [...owners.values()].filter(
      (owner) => isSuspended(owner) && isSuspendedFor(owner, suspensionPurposeOf(restore)),
    );
    restores.push({ ...restore, suspended });
  }
  return restores;
}

export const suspensionPurposeOf = ({ namespace, claimNames: claims }: UnfinishedRestore) =>
  ({ command: 'restore', namespace, claims }) as const;

/** Returns the unfinished restores that keep pods down. Their PVCs and owners are not read. */
export async function listBlockingRestores(
  client: Client,
  namespace: string,
): Promise<UnfinishedRestore[]> {
  const pods = (await listPods(client, namespace).catch(ignoring(isForbidden))) ?? [];
  return findUnfinishedRestores({ pods, claims: [] });
}
