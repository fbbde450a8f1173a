// Reads the files of an image archive or directory in place. Layers can be large, so no layer is
// kept in memory, and a file on disk is not copied.
import {
  closeSync,
  createReadStream,
  createWriteStream,
  openSync,
  readSync,
  statSync,
} from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { damagedArchiveError } from '../../../../core/archive/tar-entry.ts';
import { TarReader } from '../../../../core/archive/tar-reader.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { decompress } from './decompress.ts';
import { splitArchivePath } from './layer-view.ts';

export interface ArchiveFiles {
  readonly names: readonly string[];
  /** A small file; undefined when there is none. */
  read(name: string): Promise<Buffer | undefined>;
  /** A file of any size. */
  open(name: string): Readable;
}

/** The size limit of manifests and configurations, which registries do not exceed. */
const SMALL_BYTES_MAX = 8 * 1024 * 1024;

/**
 * The most files that an archive may have. Image archives have a few hundred, so a larger one is
 * not an image archive.
 */
const FILES_MAX = 20_000;

/** Headers are read in pieces of this size, and the data between them is skipped. */
const PIECE_BYTES = 8 * 1024;

interface ArchiveFile {
  readonly offset: number;
  readonly size: number;
  /** Another file of the archive that this one is a link to. */
  readonly target: string | undefined;
}

/**
 * Opens a directory, an optionally compressed archive, or a stream, which is first copied to
 * `spool`.
 */
export async function openArchive(source: string | Readable, spool: string): Promise<ArchiveFiles> {
  if (typeof source !== 'string') return openStream(source, spool);
  const stat = statSync(source, { throwIfNoEntry: false });
  if (!stat) throw new OrdinalError('ORD_IMAGE_ARCHIVE', `${source} does not exist`);
  if (stat.isDirectory()) return openDirectory(source);
  return isPlainTar(source) ? openTar(source) : openStream(createReadStream(source), spool);
}

async function openStream(source: Readable, spool: string): Promise<ArchiveFiles> {
  await pipeline(decompress(source), createWriteStream(spool, { mode: 0o600 }));
  return openTar(spool);
}

function openDirectory(directory: string): ArchiveFiles {
  const pathOf = (name: string) => join(directory, ...splitArchivePath(name));
  return {
    names: ['index.json', 'manifest.json', 'oci-layout'].filter((name) =>
      statSync(pathOf(name), { throwIfNoEntry: false }),
    ),
    async read(name) {
      const size = statSync(pathOf(name), { throwIfNoEntry: false })?.size;
      return size === undefined ? undefined : readFile(pathOf(checkSmall(name, size)));
    },
    open: (name) => createReadStream(pathOf(name)),
  };
}

function openTar(path: string): ArchiveFiles {
  const files = indexTar(path);
  const find = (name: string): ArchiveFile | undefined => {
    let file = files.get(splitArchivePath(name).join('/'));
    // Follows links, which Docker has used for layers that several images share.
    for (let links = 0; file?.target !== undefined && links < 10; links++) {
      file = files.get(file.target);
    }
    return file;
  };
  const open = ({ offset, size }: ArchiveFile) =>
    size === 0
      ? Readable.from([])
      : createReadStream(path, { start: offset, end: offset + size - 1 });
  return {
    names: [...files.keys()],
    async read(name) {
      const file = find(name);
      if (!file) return undefined;
      checkSmall(name, file.size);
      return Buffer.concat((await open(file).toArray()) as Buffer[]);
    },
    open(name) {
      const file = find(name);
      if (!file) throw damagedArchiveError(`the archive refers to a missing file: ${name}`);
      return open(file);
    },
  };
}

/** Where the files of a tar archive are. */
function indexTar(path: string): Map<string, ArchiveFile> {
  const files = new Map<string, ArchiveFile>();
  const reader = new TarReader({
    entry({ name, type, linkName, size }) {
      const parts = splitArchivePath(name);
      const folder = type === 'symlink' ? parts.slice(0, -1).join('/') : '';
      const isLink = type === 'symlink' || type === 'link';
      const target = isLink ? splitArchivePath(posix.join(folder, linkName)).join('/') : undefined;
      if (type !== 'directory')
        files.set(parts.join('/'), { offset: reader.position, size, target });
    },
    data() {},
    dataEnd() {},
  });
  const descriptor = openSync(path, 'r');
  try {
    const piece = Buffer.alloc(PIECE_BYTES);
    while (!reader.ended && files.size < FILES_MAX) {
      const length = readSync(descriptor, piece, 0, PIECE_BYTES, reader.position);
      if (length === 0) break;
      reader.write(piece.subarray(0, length));
      reader.skip();
    }
  } finally {
    closeSync(descriptor);
  }
  return files;
}

/** Checks for the `ustar` magic, which all modern tar archives have. */
function isPlainTar(path: string): boolean {
  const descriptor = openSync(path, 'r');
  try {
    const magic = Buffer.alloc(5);
    readSync(descriptor, magic, 0, 5, 257);
    return magic.toString('latin1') === 'ustar';
  } finally {
    closeSync(descriptor);
  }
}

function checkSmall(name: string, size: number): string {
  if (size <= SMALL_BYTES_MAX) return name;
  throw damagedArchiveError(`${name} has ${size} bytes, which is too much for a list of layers`);
}
