// The interface between backups and the location that stores them: a folder, a file, a bucket or
// a restic repository.
import { OrdinalError } from '../../../core/base/errors.ts';
import { type Warn } from '../../../core/base/pure/warning.ts';
import { sha256, ignoreDamaged } from './backup-format.ts';
import type { FileContent } from './content.ts';
import type { ExternalVolumeStore } from './volume-data.ts';

export interface BackupLocation {
  /** The names of the finished backups, the oldest first. */
  list(): Promise<string[]>;
  /**
   * Returns undefined if the file does not exist. Throws OrdinalError `ORD_BACKUP_DAMAGED` if it is
   * larger than `bytesMaxOf(file)` or is not a regular file.
   */
  read(backup: string, file: string): Promise<Buffer | undefined>;
  /** The size of each file of a backup. */
  sizes(backup: string): Promise<ReadonlyMap<string, number>>;
  /**
   * True if the backup's data is in an archive storage class and has to be retrieved first. Only
   * buckets implement this.
   */
  isArchived?(backup: string): Promise<boolean>;
  /** Does the check of `reuse` in advance. Only places that are cheap to read offer this. */
  checkAhead?(stored: BackupFileReference): Promise<unknown>;
  /** `warn` receives problems that do not stop the backup. May throw NameTakenError. */
  create(backup: string, warn?: Warn): Promise<BackupDraft>;
  /**
   * Adds or replaces a file of a finished backup that SHA256SUMS does not list. Without content,
   * the file is removed, or emptied where that is not possible.
   */
  amend(backup: string, file: string, content: Buffer | undefined): Promise<void>;
  /**
   * Deletes a backup. If the deletion is interrupted, the remaining files do not count as a backup.
   */
  remove(backup: string): Promise<void>;
  /** Absent: volumes are stored as archives among the files of a backup. */
  readonly engine?: ExternalVolumeStore;
}

export class NameTakenError extends OrdinalError {
  constructor(backup: string) {
    super('ORD_BACKUP_NAME', `another command has taken the name ${backup}`, {
      action: 'run the backup again',
    });
  }
}

export interface BackupFileReference {
  readonly backup: string;
  readonly file: string;
  /** The SHA-256 digest that the file should have. */
  readonly digest: string;
}

/** A backup that is being written. It is not listed until it is finished. */
export interface BackupDraft {
  write(file: string, content: FileContent): Promise<void>;
  /** Takes a file from another backup. Returns false if that is missing or damaged. */
  reuse(file: string, from: BackupFileReference): Promise<boolean>;
  /** Takes back a file, so that its name can be used again. */
  discard(file: string): Promise<void>;
  /**
   * Writes SHA256SUMS and makes the backup durable. A single-file location then deletes the backup
   * `replaced`, and keeps any other beside the file. All other locations keep every backup.
   */
  finish(sums: Buffer, replaced?: string): Promise<void>;
  /** Like `finish`, but overwrites no backup. Only a single-file location needs it. */
  finishBeside?(sums: Buffer): Promise<void>;
  /** Removes what was written. */
  abandon(): Promise<void>;
}

/** Returns undefined if the file is missing or damaged. */
export async function readIntact(
  place: BackupLocation,
  { backup, file, digest }: BackupFileReference,
): Promise<Buffer | undefined> {
  const content = await place.read(backup, file).catch(ignoreDamaged);
  return content && sha256(content) === digest ? content : undefined;
}
