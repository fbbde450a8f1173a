// Measures the files of a volume while they are listed. Pure.
import { INITIALIZATION_FILE_PATTERN } from '../../catalog/plan/file-names.ts';
import type { VolumeMeasure } from './volume-record.ts';

export type VolumeContents = Pick<VolumeMeasure, 'files' | 'fileBytes' | 'databases'>;

/**
 * Matches the files that a database writes only when it is initialized. They reveal a reinitialized
 * database, which its size may not, because even an empty one has tens of megabytes.
 */
const MARKER = new RegExp(String.raw`^\.(/[^/]+){0,4}/(${INITIALIZATION_FILE_PATTERN})$`);
/**
 * Matches the additional PG_VERSION file in each PostgreSQL database's directory, which is no
 * marker.
 */
const OF_ONE_DATABASE = /\/\d+\/PG_VERSION$/;
const DATABASES_MAX = 16;

export class ContentsCounter {
  #files = 0;
  #fileBytes = 0;
  readonly #databases = new Set<number>();

  /**
   * Counts a file. `modified` is its mtime in seconds, as `find` prints it. Restores and migrations
   * preserve the mtime.
   */
  addFile(name: string, { bytes, modified }: { bytes: number; modified: string }): void {
    this.#files++;
    this.#fileBytes += bytes;
    if (!MARKER.test(name) || (name.includes('/base/') && OF_ONE_DATABASE.test(name))) return;
    this.#databases.add(Math.floor(Number(modified)));
  }

  result(): VolumeContents {
    const databases = [...this.#databases].toSorted((a, b) => a - b).slice(0, DATABASES_MAX);
    return {
      files: this.#files,
      fileBytes: this.#fileBytes,
      ...(databases.length > 0 && { databases }),
    };
  }
}
