// Creates the files of a backup in a folder. Others may have written the backup, so nothing is
// overwritten, no link is followed, and nothing leads out of the folder.
import {
  closeSync,
  ftruncateSync,
  futimesSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  rmSync,
  symlinkSync,
  writeSync,
} from 'node:fs';
import { resolve } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { staysInside, displayPath } from '../format/file-paths.ts';
import type { FileSink, BackupArchiveEntry } from '../format/visit-archive.ts';
import { sparseWriter, writeWithoutZeros } from './sparse-file.ts';

/** Thrown when one entry cannot be created. The extraction continues with the other entries. */
export class EntryRefusedError extends Error {}

/**
 * The characters that are refused in paths. On Windows, they separate directories or introduce a
 * drive or an alternate data stream.
 */
const SEPARATORS = process.platform === 'win32' ? /[\\:]/ : /\0/;

export class TargetFolder {
  readonly #root: Buffer;
  readonly #directories = new Set<string>();
  #unfinished: { readonly descriptor: number; readonly path: Buffer } | undefined;

  /** Only the owner may enter a new folder, as with the backup itself. */
  constructor(folder: string) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    this.#root = Buffer.from(`${resolve(folder)}/`);
  }

  addDirectory(path: string): void {
    if (this.#directories.has(path)) return;
    const place = this.#prepare(path);
    const found = creating(() => lstatSync(place, { throwIfNoEntry: false }));
    if (found && !found.isDirectory())
      throw new EntryRefusedError(`${displayPath(path)} exists and is not a directory`);
    if (!found) mkdirSync(place);
    this.#directories.add(path);
  }

  addSymbolicLink(entry: BackupArchiveEntry): void {
    const { path, linkName } = entry;
    if (linkName === '' || SEPARATORS.test(linkName) || !staysInside(linkName, entry)) {
      throw new EntryRefusedError(
        `it is a symbolic link that may lead out of its volume, to ${displayPath(linkName)}`,
      );
    }
    creating(() => symlinkSync(Buffer.from(linkName, 'latin1'), this.#prepare(path)));
  }

  /** `existing` has to be a file that `addFile` has created. */
  addHardLink(path: string, existing: string): void {
    creating(() => linkSync(this.#prepare(existing), this.#prepare(path)));
  }

  /** The file belongs to this user, so it does not keep set-user-ID and set-group-ID bits. */
  addFile({ path, attributes, sparse, bytes, hasHolesAsZeros }: BackupArchiveEntry): FileSink {
    if (sparse && (sparse['major'] !== '1' || !Number.isSafeInteger(bytes))) {
      throw new EntryRefusedError('it is a sparse file in an unknown format');
    }
    const place = this.#prepare(path);
    const descriptor = creating(() => openSync(place, 'wx', attributes.mode & 0o777));
    this.#unfinished = { descriptor, path: place };
    let written = 0;
    const writeAt = (piece: Buffer, position: number) => {
      for (let at = 0; at < piece.length;)
        at += writeSync(descriptor, piece, at, piece.length - at, position + at);
      if (piece.length > 0) written = position + piece.length;
    };
    let length = 0;
    const append = (piece: Buffer) => {
      if (hasHolesAsZeros) writeWithoutZeros(piece, length, writeAt);
      else writeAt(piece, length);
      length += piece.length;
    };
    return {
      write: sparse
        ? sparseWriter({ name: displayPath(path), bytes: bytes ?? 0 }, writeAt)
        : append,
      end: () => {
        // Only a hole at the end needs this call, which costs as much as writing a small file.
        const size = sparse ? bytes : length;
        if (written !== size) ftruncateSync(descriptor, size);
        const modified = new Date(Number.parseFloat(attributes.mtime) * 1000);
        if (!Number.isNaN(modified.getTime())) futimesSync(descriptor, modified, modified);
        this.#unfinished = undefined;
        closeSync(descriptor);
      },
    };
  }

  /**
   * Deletes the partly written file after a failure, so that nobody mistakes it for a complete
   * file.
   */
  removeUnfinished(): void {
    if (!this.#unfinished) return;
    closeSync(this.#unfinished.descriptor);
    rmSync(this.#unfinished.path, { force: true });
    this.#unfinished = undefined;
  }

  /** Creates the directories above the path, and returns its place in the file system. */
  #prepare(path: string): Buffer {
    if (path.split('/').includes('..') || SEPARATORS.test(path)) {
      throw new EntryRefusedError('its path leads out of its volume');
    }
    if (path.length > PATH_BYTES_MAX) throw new EntryRefusedError('its path is too long');
    if (path.includes('/')) this.addDirectory(path.slice(0, path.lastIndexOf('/')));
    return Buffer.concat([this.#root, Buffer.from(path, 'latin1')]);
  }
}

/** The maximum length of a path, as on Linux. */
const PATH_BYTES_MAX = 4096;

function creating<T>(create: () => T): T {
  try {
    return create();
  } catch (error) {
    const code = systemErrorCode(error);
    if (code === 'EEXIST') throw new EntryRefusedError('it already exists');
    throw code === 'ENAMETOOLONG' ? new EntryRefusedError('its path is too long') : error;
  }
}
