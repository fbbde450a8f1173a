// What each backup tool tells about a volume.
import type { CronJob } from '../../../../core/api/generated/types.ts';
import type { Inventory } from '../inventory.ts';
import type { Volume } from '../volume.ts';

/** A successful copy of the data. */
export interface BackupCopy {
  readonly atMs: number;
  /**
   * When the backup run began, if that was before the time of the copy. A volume that was created
   * after this time is not in the copy.
   */
  readonly startMs?: number | undefined;
  /**
   * If the copy covers more than the volume, such as a whole database: the creation time of that
   * database.
   */
  readonly dataSinceMs?: number | undefined;
  /** The CronJob that took the copy and the PVC that stores it, if they are known. */
  readonly cronJob?: CronJob;
  readonly target?: Volume | undefined;
  /** The longest time between two runs of its schedule. */
  readonly intervalMs?: number | undefined;
  /**
   * True if later changes are archived continuously, as with WAL, so that the age of the copy does
   * not limit what can be restored.
   */
  readonly isContinuous?: boolean;
  /** Texts with the URL of the server that stores the copy. */
  readonly addresses?: readonly string[];
  /** The files were read one by one from the volume in use, and no hook prepared them. */
  readonly isOfLiveFiles?: boolean;
  /**
   * The copy is a snapshot that was taken independently of the pod's other volumes, without a group
   * snapshot or a hook to keep them consistent.
   */
  readonly isSeparateSnapshot?: boolean;
  /** Why the copy is not certain to be a backup of the volume, as a whole sentence. */
  readonly unconfirmed?: string | undefined;
}

/** Something that looks like a backup, and does not count. */
export interface DoubtfulBackup {
  /** Why it does not count, as a whole sentence. */
  readonly doubt: string;
  /** For a copy that is also too old: the doubt that a recent copy of its kind would have. */
  readonly ifRecent?: string;
  /**
   * The copy may be a backup, but the proof is not in the cluster's objects, or could not be read.
   */
  readonly proof?: 'absent' | 'unread';
  /** The backups are known to be unusable. This sentence tells how to repair that. */
  readonly repair?: string;
  /**
   * The copy is one of several separate snapshots that must be consistent with each other, so one
   * successful restore does not prove that the next will work.
   */
  readonly isSplit?: boolean;
  /** A schedule that names the volume, and only lacks a successful run. */
  readonly untried?: CronJob | undefined;
}

/** `isTarget`: the volume has nothing but the tool's backups. */
export type BackupEvidence = BackupCopy | DoubtfulBackup | { readonly isTarget: true };

export interface BackupSource {
  readonly name: string;
  /**
   * The API resources to read for this tool. Empty if they are read only when a volume is marked as
   * the tool's.
   */
  readonly resources: readonly string[];
  /** The tool's objects are in its own namespace, and not beside the PVCs. */
  readonly isCentral?: true;
  /** The resources that are needed to judge the objects that were found. */
  furtherResources?(inventory: Inventory): readonly string[];
  /** Indexes the tool's objects once. */
  index(
    inventory: Inventory,
    context: { readonly nowMs: number; readonly volumes: readonly Volume[] },
  ): (volume: Volume) => readonly BackupEvidence[];
}

export const copyEvidenceAt = (
  atMs: number | undefined,
  more: Omit<BackupCopy, 'atMs'> = {},
): BackupEvidence[] => (atMs === undefined ? [] : [{ atMs, ...more }]);

export class EvidenceByClaim<T = BackupEvidence> {
  readonly #byKey = new Map<string, T[]>();

  add(namespace: unknown, name: unknown, traces: readonly T[]): void {
    const key = `${String(namespace)}/${String(name)}`;
    const known = this.#byKey.get(key);
    if (known) known.push(...traces);
    else this.#byKey.set(key, [...traces]);
  }

  of(namespace: string, name: string | undefined): readonly T[] {
    return (name !== undefined && this.#byKey.get(`${namespace}/${name}`)) || [];
  }
}
