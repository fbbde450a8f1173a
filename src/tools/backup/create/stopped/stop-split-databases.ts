// `--allow-downtime` also stops a database that separate snapshots would tear apart.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { claimUsers } from '../../objects/claim-users.ts';
import type { NamespaceBackup } from '../snapshots/backup-snapshots.ts';
import { claimsThatWouldTear } from '../snapshots/one-moment.ts';
import type { OnFailure } from '../snapshots/snapshots.ts';
import { backUpWithoutSnapshots } from './backup-stopped.ts';
import { claimsOfSameApplications } from './plan-copies.ts';

/** A stop was refused, or its eviction has waited in vain. */
const NOT_STOPPED = ['ORD_BACKUP_STOP', 'ORD_TIMEOUT'];

/** Returns the PVCs that are left for snapshots, with those of the pods that may not stop. */
export async function stopSplitDatabases(
  cluster: OpenCluster,
  backup: NamespaceBackup,
  work: OperationContext,
): Promise<PersistentVolumeClaim[]> {
  const { claims, objects } = backup;
  const torn = await claimsThatWouldTear(cluster, backup);
  const stopped = new Set(
    claimsOfSameApplications(torn, claimUsers(claims, { objects, pods: [] })),
  );
  const onFailure: OnFailure = (failed, error) => {
    work.signal.throwIfAborted();
    if (!(error instanceof OrdinalError && NOT_STOPPED.includes(error.code)))
      return backup.onFailure(failed, error);
    work.warn(`snapshots are taken instead of a stop, because ${error.message}`);
    for (const claim of failed) stopped.delete(claim);
  };
  const stopping = { onFailure, hasSnapshots: true, continuesAfterFailure: true };
  await backUpWithoutSnapshots(cluster, { ...backup, ...stopping, claims: [...stopped] }, work);
  return claims.filter((claim) => !stopped.has(claim));
}
