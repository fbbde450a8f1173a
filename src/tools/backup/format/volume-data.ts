// The interface between backups and the format that has the data of their volumes: Ordinal's own
// archives, or restic. Selection, stopping, blockers, verification and retention lie above it.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { isBlock } from '../../../core/api/storage/volume-disk.ts';
import type { Client } from '../../../core/client/client.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import type { HelperPodRequirements, Shell } from '../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import type { UserIds } from '../../../core/volume-copy/plan/member.ts';
import type { WithWritablePath } from '../../../core/volume-copy/volume-archive.ts';
import type { LossReason } from '../../../core/volume-guard/plan/reason.ts';
import type { BackupInfo, LeftOutItem, StoredVolumeFiles } from './backup-format.ts';
import type { ArchiveVisitOptions } from './visit-archive.ts';
import type { VolumeMeasure } from './volume-record.ts';

type Claims = readonly PersistentVolumeClaim[];

/** It bounds the snapshots, the helper pods and the restic processes of a backup. */
export const NAMESPACES_AT_ONCE = 4;

export interface MountedClaims {
  /** The PVCs of one namespace, in the order of their mounts. */
  readonly claims: Claims;
  /**
   * A time by the cluster's clock that is no later than the snapshots of the PVCs. Absent if the
   * live volumes are mounted.
   */
  readonly snapshotMs?: number;
  /** The `OMIT_UNCHANGED_SINCE` value with which the snapshots were requested. */
  readonly omitsUnchangedSince?: number | undefined;
  /** No pod uses the PVCs. */
  readonly isStopped?: boolean;
  /** Also stores excluded paths. It is set for data that a restore is about to delete. */
  readonly ignoresExclusions?: boolean;
}

export interface StoppableClaims {
  readonly claims: Claims;
  /** Stops the member. Returns false if another pod still uses the volumes. */
  readonly stop: () => Promise<boolean>;
}

/** Puts volumes into one new backup. */
export interface VolumeWriter {
  readonly helper: HelperPodRequirements;
  /** Throws if this helper pod could not store the volumes. They need not be mounted. */
  check(shell: Shell, claims: Claims, work: OperationContext): Promise<void>;
  /**
   * Copies the volumes while they are still in use, so that `write` has less to do. This copy does
   * not count as a backup.
   */
  copyAhead?(shell: Shell, mounted: MountedClaims, work: OperationContext): Promise<void>;
  /** A volume that fails leaves nothing in the backup. */
  write(shell: Shell, mounted: MountedClaims, work: OperationContext): Promise<void>;
  /**
   * Stops the member and writes its volumes like `write`. All work that is possible while the
   * member runs is done first.
   */
  stopAndWrite?(shell: Shell, stopping: StoppableClaims, work: OperationContext): Promise<void>;
  discard(claims: Claims): Promise<void>;
  /** After all writes: throws unless the storage has the volume of the PVC `namespace/name`. */
  confirm?(claim: string): Promise<void>;
  /** Returns what the description has to record. */
  complete(): Promise<Partial<BackupInfo>>;
}

/** What a writer reports. The maps are by `namespace/name`. */
export interface WriteTotals {
  /** The size of all volumes, and how much of that had to be written. */
  readonly written: { bytes: number; newBytes: number };
  /** Receives the size of each complete volume. */
  readonly measures: Map<string, VolumeMeasure>;
  /** Receives what the stored data of a volume lacks. */
  readonly leftOut: Map<string, LeftOutItem>;
}

/** Gets volumes out of one backup. Damage is reported as OrdinalError `ORD_BACKUP_DAMAGED`. */
export interface VolumeReader {
  readonly helper: HelperPodRequirements;
  /** The data does not pass through this machine. */
  readonly isFetchedByHelper: boolean;
  /**
   * Returns the user and group that the member ran as, for a restore that is not allowed to run as
   * root.
   */
  ownerOf(volume: StoredVolumeFiles, fsGroup: number | undefined): Promise<UserIds | undefined>;
  /** Reads all of the volume on this machine. */
  check(volume: StoredVolumeFiles, work: OperationContext): Promise<void>;
  visit(
    volume: StoredVolumeFiles,
    visit: ArchiveVisitOptions,
    work: OperationContext,
  ): Promise<void>;
  /** Throws if this helper pod could not write the volumes. They need not be mounted. */
  open(helper: OpenedHelper, work: OperationContext): Promise<VolumeTarget>;
}

interface OpenedHelper {
  readonly client: Client;
  readonly namespace: string;
  readonly shell: Shell;
  readonly volumes: readonly StoredVolumeFiles[];
}

export interface RestoreDestination {
  readonly volume: StoredVolumeFiles;
  readonly path: string;
  /** For messages. */
  readonly claim: string;
}

export interface VolumeTarget {
  /** Reads all of the volume, and writes nothing. */
  check(volume: StoredVolumeFiles): Promise<void>;
  /** Fills an empty volume. `checkUnused` runs before a broken attempt is repeated. */
  fill(
    destination: WithWritablePath<RestoreDestination>,
    checkUnused: () => Promise<void>,
  ): Promise<void>;
  /** Checks that the data can be read, fits and may be written. The volume may be in use. */
  planReplacement(destination: RestoreDestination): Promise<PlannedReplacement>;
}

export interface PlannedReplacement {
  /** Does what can be done without deleting the old data. */
  stage(): Promise<void>;
  /** `unstage` and `replace` take a shell that cannot be interrupted. */
  unstage(shell: Shell): Promise<void>;
  replace(shell: Shell, reason: LossReason): Promise<void>;
}

export interface MaintenanceResult {
  readonly repository: string;
  /** The share of the data that was read, such as `7/30`. */
  readonly share: string;
  readonly failure?: string;
  /** The check has found errors in the data. */
  readonly isDamaged?: boolean;
}

/**
 * Stores volumes with an external tool (restic) instead of as archives among the files of the
 * backup.
 */
export interface ExternalVolumeStore {
  writer(backup: string, tally: WriteTotals, cluster: OpenCluster): VolumeWriter;
  reader(backup: { readonly name: string; readonly info: BackupInfo }): VolumeReader;
  /** Has later backups of the namespace read back. Undefined stands for the descriptions. */
  markDamaged(namespace: string | undefined): Promise<void>;
  /** Forgets the snapshots that this command has made unnecessary. It only warns of failures. */
  forgetUnneeded(): Promise<void>;
  /** Frees the space of deleted backups, and checks a share of the data. */
  maintain(namespace: string | undefined): Promise<MaintenanceResult[]>;
}

export const archiveFormatOf = (claim: PersistentVolumeClaim) => (isBlock(claim) ? 'raw' : 'tar');
