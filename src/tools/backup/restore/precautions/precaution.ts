// What a precaution gets to see, and how it answers.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { Concern } from '../../../../core/base/pure/concern.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import type { StoredVolumeFiles } from '../../format/backup-format.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import type { PreparedRestore } from '../prepare/prepare-restore.ts';

/** The objects that one backup contributes. */
export interface Selected {
  readonly backup: ReadBackup;
  readonly wanted: readonly ObjectToRestore[];
}

export interface ReplacedWorkload {
  readonly object: KubernetesObject;
  /** By the name of the PVC. */
  readonly volumes: ReadonlyMap<string, StoredVolumeFiles>;
}

export interface CheckedRestore extends PreparedRestore {
  readonly cluster: OpenCluster;
  readonly work: OperationContext;
  /** All objects of the restore, under the names of its target. */
  readonly selected: readonly Selected[];
  /** The objects that are created unless they exist. A restore in place seldom has any. */
  readonly created: readonly Selected[];
  /** For a restore in place: the workloads in the target's namespace, as they are now. */
  readonly live: readonly KubernetesObject[];
  /** Those of them whose PVCs get the data of the backup. */
  readonly replaced: readonly ReplacedWorkload[];
  /** The created objects are isolated. */
  readonly isIsolated: boolean;
  /** Undefined if the user may not find out. */
  readonly exists: (object: KubernetesObject) => Promise<boolean | undefined>;
}

/**
 * Changes nothing. It throws OrdinalError for a refusal that no consent lifts. Only notes and
 * warnings are printed, so a loss comes before the warning that explains it.
 */
export type Precaution = (restore: CheckedRestore) => Concern[] | Promise<Concern[]>;
