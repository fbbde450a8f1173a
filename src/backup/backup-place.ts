// The narrow waist between backups and where they are kept: a folder, a file or a bucket.
import type { Sums } from './backup-format.ts';

export interface BackupPlace {
  /** Names of whole backups, the oldest first. */
  list(): Promise<string[]>;
  /** A file of a backup; undefined: there is none. */
  read(backup: string, file: string): Promise<Buffer | undefined>;
  /** The size of files of a backup, given with their digests; undefined: one is gone or damaged. */
  sizeOfIntact(backup: string, files: Sums): Promise<number | undefined>;
  /** The sum of the sizes of a backup's files. */
  size(backup: string): Promise<number>;
  create(backup: string): Promise<BackupDraft>;
  /** Removes a backup; one that breaks off leaves none that seems whole. */
  remove(backup: string): Promise<void>;
}

/** A backup that is being written. Nobody finds it before it is finished. */
export interface BackupDraft {
  write(file: string, content: Buffer): Promise<void>;
  /**
   * Takes the content from a file of another backup that should have it; false: write it. Without
   * `content`: that one is known to be intact.
   */
  reuse(
    file: string,
    content: Buffer | undefined,
    from: { backup: string; file: string },
  ): Promise<boolean>;
  /** Makes it durable, with its sums as the last file, and lets it be found. */
  finish(sums: Buffer): Promise<void>;
  /** Removes what was written. */
  abandon(): Promise<void>;
}
