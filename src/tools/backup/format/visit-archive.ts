// Passes the files of a volume's archive to a visitor.
import type { TarEntry } from '../../../core/archive/tar-entry.ts';
import { TarReader } from '../../../core/archive/tar-reader.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { decompress } from '../../../core/volume-copy/decompress.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { damagedBackupError, type StoredVolumeFiles } from './backup-format.ts';
import { tidyPath } from './file-paths.ts';

/** The paths have one character for each byte, and begin with the name of the PVC. */
export interface BackupArchiveEntry extends Pick<
  TarEntry,
  'type' | 'sparse' | 'linkName' | 'attributes'
> {
  readonly path: string;
  /** The path of the volume's root directory. */
  readonly root: string;
  /**
   * The size of the entry. Undefined for a raw volume, whose size is known only after it has been
   * read.
   */
  readonly bytes: number | undefined;
  /** The backup does not record holes, so each block of zeros may have been one. */
  readonly hasHolesAsZeros?: boolean;
}

export interface FileSink {
  write(piece: Buffer): void;
  end(): void;
}

/** Returns where the data of the entry goes, if it is wanted. */
export type Visitor = (entry: BackupArchiveEntry) => FileSink | undefined;

export interface ArchiveVisitOptions {
  readonly root: string;
  /** The files and directories that are wanted. `begin` may get other entries too. */
  readonly paths: readonly string[];
  readonly begin: Visitor;
  /** False for a listing. */
  readonly needsData: boolean;
}

export function rawEntry(root: string, bytes?: number): BackupArchiveEntry {
  const attributes = { mode: 0o600, uid: 0, gid: 0, mtime: '' };
  return { root, path: root, type: 'file', linkName: '', attributes, bytes, hasHolesAsZeros: true };
}

/**
 * Passes the entries of an uncompressed tar archive to `begin`. `isDone` becomes true once every
 * wanted path has been read and was not a directory, so that the rest can be skipped.
 */
export function archiveVisitor({ root, paths, begin }: ArchiveVisitOptions) {
  const open = new Set(paths);
  let sink: FileSink | undefined;
  const end = () => {
    sink?.end();
    sink = undefined;
  };
  const reader = new TarReader({
    // Naming the fields is several times as fast as a spread.
    entry({ name, size, type, linkName, attributes, sparse }) {
      const path = tidyPath(`${root}/${name}`);
      if (type !== 'directory') open.delete(path);
      const bytes = Number(sparse?.['realsize'] ?? size);
      const entry = { root, path, type, linkName, attributes, bytes };
      sink = begin(sparse ? { ...entry, sparse } : entry);
      if (size === 0) end();
    },
    data: (piece) => sink?.write(piece),
    dataEnd: end,
  });
  return {
    write: (piece: Buffer) => reader.write(piece),
    end: () => reader.end(),
    isDone: () => open.size === 0 && !sink,
  };
}

interface StoredArchive {
  readonly backup: string;
  readonly volume: StoredVolumeFiles;
  readonly parts: AsyncIterable<Buffer>;
}

export async function visitArchive(
  { backup, volume, parts }: StoredArchive,
  visit: ArchiveVisitOptions,
  work: OperationContext,
): Promise<void> {
  const asDamage = (error: unknown) =>
    damagedBackupError(
      backup,
      `the data of PVC ${volume.claim}`,
      `cannot be read: ${errorMessage(error)}`,
    );
  const archive = volume.kind === 'raw' ? undefined : archiveVisitor(visit);
  const sink = archive ?? visit.begin(rawEntry(visit.root));
  if (!sink) return;
  try {
    for await (const piece of piecesOf(parts, volume, asDamage)) {
      work.signal.throwIfAborted();
      sink.write(piece);
      if (archive?.isDone()) return;
    }
    sink.end();
  } catch (error) {
    // The tar reader was written for image layers, so its errors are converted to errors about a
    // damaged backup.
    throw error instanceof OrdinalError && error.code === 'ORD_IMAGE_LAYER'
      ? asDamage(error)
      : error;
  }
}

async function* piecesOf(
  parts: AsyncIterable<Buffer>,
  { compression }: StoredVolumeFiles,
  asDamage: (error: unknown) => Error,
): AsyncGenerator<Buffer> {
  try {
    yield* decompress(parts, compression);
  } catch (error) {
    throw error instanceof OrdinalError ? error : asDamage(error);
  }
}
