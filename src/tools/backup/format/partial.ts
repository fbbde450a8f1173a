// When a backup is partial: it is if it has any of the entries below, and for no other reason.
// Notes, warnings and a stopped member that does not return do not make it partial. Neither do
// exclusions or unbound PVCs, unless an unfinished restore is going to write such a PVC.
// A full target, a lost connection or an expired login ends the backup instead.
// left-out.ts reads the texts of `what`, also those of earlier versions, so they cannot change.
import type { BackupInfo, LeftOutItem } from './backup-format.ts';

export const isPartial = ({ leftOut = [] }: BackupInfo) => leftOut.length > 0;

/**
 * The backup lacks members, because one that it had stopped did not return. It never takes the
 * place of an earlier backup.
 */
export const isCutShort = (info: BackupInfo | undefined) =>
  info?.leftOut?.some((item) => item.isCutShort) === true;

const entry = (what: string, reason: string): LeftOutItem => ({ what, reason });

export const missingObjects = {
  /** The discovery of an API has failed. An API of metrics stores nothing, and gets only a note. */
  api: (version: string, reason: string) => entry(`API ${version}`, reason),
  /** The API server has refused to list a kind, in the cluster or in one namespace. */
  kind: (resource: string, reason: string) => entry(resource, reason),
  kindIn: (resource: string, namespace: string, reason: string) =>
    entry(`${resource} of ${namespace}`, reason),
  /** The user may list the kind only in the user's own namespace. */
  kindOutside: (resource: string, namespace: string, reason: string) =>
    entry(`${resource} outside ${namespace}`, reason),
  /** Roles or RoleBindings cannot be listed, and the set has a ServiceAccount of its own. */
  rolesOf: (kind: string, account: string, reason: string) =>
    entry(`${kind}s of the ServiceAccount ${account}`, reason),
  /** The pods or revisions of a set that is being updated cannot be read. */
  rollout: (title: string, reason: string) => entry(`rollout of ${title}`, reason),
  /** The set has too many replicas, or is being or has been moved. Its own backup fails instead. */
  set: (title: string, reason: string) => entry(`${title} and its PVCs`, reason),
  /**
   * In the backup of a cluster, the objects of a namespace are malformed, or are too large together
   * with the others. Any other backup fails instead.
   */
  namespace: (name: string, reason: string) =>
    entry(`all objects of the namespace ${name}`, reason),
};

export const missingData = {
  /** The PVC has lost its volume, or is being deleted. */
  unusable: (claim: string, reason: string) => entry(`data of PVC ${claim}`, reason),
  /**
   * The copy has failed: a snapshot, a helper pod, tar, restic, a hook or a stop has failed, the
   * PVC was replaced or is being restored, or its exclusions are invalid. Only the backup of a
   * namespace or a cluster continues after that. Any other backup fails instead.
   */
  failed: (claim: string, reason: string) => entry(`data of PVC ${claim}`, reason),
  /** A member that the backup had stopped did not return, so it has stopped no further one. */
  skipped: (claim: string, reason: string): LeftOutItem => ({
    ...entry(`data of PVC ${claim}`, reason),
    isCutShort: true,
  }),
  /**
   * Files changed while restic copied them under a running pod. The copy is stored. tar instead
   * fails if a file changes while it is being read, and otherwise only gets a warning. It is also
   * stored if the data and the log of a database have separate snapshots.
   */
  consistency: (claim: string, reason: string) =>
    entry(`a consistent copy of PVC ${claim}`, reason),
  /**
   * A Redis has keys only in its memory, and was not made to save them, or what a hook or a save
   * has written could not be flushed before the snapshot. The volume is stored.
   */
  writes: (claim: string, reason: string) => entry(`the latest writes of PVC ${claim}`, reason),
  /** restic could not read all files. The others are stored. */
  someFiles: (claim: string, reason: string) => entry(`some files of PVC ${claim}`, reason),
  /**
   * A running database that always writes files was seen to have none on its PVC, or to have a
   * part of them elsewhere, and its workload does not accept that by its annotation. The volume is
   * stored. A guess only warns.
   */
  database: (claim: string, reason: string) => entry(`the database of PVC ${claim}`, reason),
};

/** A known database of this workload is on a lasting volume that is no PVC, such as a hostPath. */
export const missingDatabaseOf = (
  title: string,
  details: Required<Pick<LeftOutItem, 'reason' | 'scopes'>>,
): LeftOutItem => ({ what: `the database of ${title}`, ...details });
