// What a restore returns.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import type { CopyIsolation } from '../isolated/isolate-copy.ts';

export interface RestoreResult {
  /** The name of the backup. */
  readonly backup: string;
  /** Present if one object was named: its kind and name, such as `Ingress shop/front`. */
  readonly object?: string;
  /** If that object exists: how it compares with the backup, and how to get the stored one. */
  readonly existing?: { readonly state: string; readonly advice: string };
  /** The members whose data was restored in place, separated by commas. */
  readonly member?: string;
  /** The workloads that were not stopped, because their PVCs are empty now and in the backup. */
  readonly leftRunning?: readonly string[];
  /** How many objects were created. */
  readonly made: number;
  /** How many objects already existed. */
  readonly kept: number;
  /** How many of the created PVCs were filled with data. */
  readonly volumes: number;
  /** False if the cluster already had everything, so that no data and no object was written. */
  readonly hasWritten: boolean;
  /** What the namespace had and the backup does not contain, such as `CronJob/backup`. */
  readonly toApplyAgain: readonly string[];
  /** In the restore of a cluster, the older backups from which some namespaces have come. */
  readonly olderBackups?: readonly string[];
  /** If nothing was written to an existing copy: how to give it the data of the backup. */
  readonly toRefresh?: string;
  /** Present for an isolated copy. */
  readonly isolation?: CopyIsolation;
}

/**
 * A result before its final check. `claims` has the live PVCs to check, whether they were written
 * or kept.
 */
export type UncheckedResult = RestoreResult & { readonly claims: readonly PersistentVolumeClaim[] };
