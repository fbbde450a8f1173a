// Reads which pods use some PVCs now, because a pod may move while others are copied.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { claimUsers, type ClaimUser } from '../../objects/claim-users.ts';
import type { NamespaceBackup } from '../snapshots/backup-snapshots.ts';

export async function currentUsers(
  { client }: OpenCluster,
  { objects }: NamespaceBackup,
  claims: readonly PersistentVolumeClaim[],
): Promise<ClaimUser[]> {
  if (claims.length === 0) return [];
  return claimUsers(claims, { objects, pods: await listPods(client, namespaceOf(claims[0]!)) });
}
