// Unpacks the disk images at the start of the archive of volumes. GNU tar writes a sparse file in
// blocks of 512 bytes, which takes ten times as long as copying it.
import { closeSync, fchmodSync, ftruncateSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { BLOCK_BYTES, paddingOf, type TarEntry } from '../../core/archive/tar-entry.ts';
import { TarReader } from '../../core/archive/tar-reader.ts';
import type { ByteRange, BodyReader } from './body-reader.ts';

/**
 * Size limits for a disk's tar headers and its map of extents. A disk that exceeds them is left to
 * GNU tar.
 */
const HEADERS_BYTES_MAX = 8 * BLOCK_BYTES;
const MAP_BYTES_MAX = 2 ** 20;

/** A range of a disk image that is not a hole. */
type Extent = ByteRange;

interface Disk {
  readonly name: string;
  readonly mode: number;
  readonly bytes: number;
  readonly extents: readonly Extent[];
  /** The offset in the archive of the extents' data, which is stored contiguously. */
  readonly dataOffset: number;
  /** Where the next entry begins. */
  readonly end: number;
}

/**
 * Unpacks the disk images at the start of the archive. Returns the rest of the archive, from the
 * first entry that is not such an image.
 */
export async function unpackDisks(
  body: BodyReader,
  archive: ByteRange,
  folder: string,
): Promise<ByteRange> {
  const end = archive.offset + archive.bytes;
  let { offset } = archive;
  for (;;) {
    const disk = await diskAt(body, offset);
    if (!disk || disk.end > end) return { offset, bytes: end - offset };
    await writeDisk(body, disk, folder);
    offset = disk.end;
  }
}

async function diskAt(body: BodyReader, offset: number): Promise<Disk | undefined> {
  const found = firstEntry(await body.peek({ offset, bytes: HEADERS_BYTES_MAX }));
  if (!found || !isPlainDisk(found.entry)) return undefined;
  const { name, size, attributes, sparse } = found.entry;
  const mapOffset = offset + found.headerBytes;
  const map = parseMap(
    await body.peek({ offset: mapOffset, bytes: Math.min(size, MAP_BYTES_MAX) }),
  );
  if (!map) return undefined;
  const { extents, mapBytes } = map;
  const bytes = Number(sparse?.['realsize']);
  const isConsistent =
    Number.isSafeInteger(bytes) &&
    extents.every(
      (range) => range.bytes % BLOCK_BYTES === 0 && range.offset + range.bytes <= bytes,
    ) &&
    extents.reduce((sum, range) => sum + range.bytes, mapBytes) === size;
  if (!isConsistent) return undefined;
  const dataOffset = mapOffset + mapBytes;
  const end = mapOffset + size;
  return { name, mode: attributes.mode, bytes, extents, dataOffset, end };
}

function firstEntry(bytes: Buffer): { entry: TarEntry; headerBytes: number } | undefined {
  const entries: TarEntry[] = [];
  const reader = new TarReader({ entry: (entry) => entries.push(entry), data() {}, dataEnd() {} });
  for (let at = 0; at < bytes.length && entries.length === 0; at += BLOCK_BYTES)
    reader.write(bytes.subarray(at, at + BLOCK_BYTES));
  return entries[0] && { entry: entries[0], headerBytes: reader.position };
}

/**
 * True for a disk image in GNU tar's sparse format 1.0 that is owned by root and has no extended
 * attributes, so that only its mode has to be restored.
 */
function isPlainDisk({ name, type, sparse, attributes }: TarEntry): boolean {
  const { uid, gid, xattrs } = attributes;
  const isSparse = type === 'file' && sparse?.['major'] === '1' && sparse['minor'] === '0';
  return isSparse && /^\w[\w.-]*\.disk$/.test(name) && uid === 0 && gid === 0 && !xattrs;
}

/** The map has one number on each line: the count of extents, then each one's offset and length. */
function parseMap(data: Buffer): { extents: Extent[]; mapBytes: number } | undefined {
  const line = /\d{1,15}\n/y;
  const text = data.toString('latin1');
  const next = () => Number(line.exec(text)?.[0] ?? NaN);
  const count = next();
  if (Number.isNaN(count)) return undefined;
  const extents: Extent[] = [];
  while (extents.length < count) {
    const offset = next();
    const bytes = Number.isNaN(offset) ? NaN : next();
    if (Number.isNaN(bytes)) return undefined;
    extents.push({ offset, bytes });
  }
  return { extents, mapBytes: line.lastIndex + paddingOf(line.lastIndex) };
}

async function writeDisk(body: BodyReader, disk: Disk, folder: string): Promise<void> {
  const target = openSync(join(folder, disk.name), 'wx', 0o600);
  try {
    fchmodSync(target, disk.mode);
    ftruncateSync(target, disk.bytes);
    let from = disk.dataOffset;
    for (const { offset, bytes } of disk.extents) {
      let to = offset;
      for await (const piece of body.read({ offset: from, bytes })) {
        // A synchronous write is fine here, because another thread reads the next piece meanwhile.
        for (let done = 0; done < piece.length;)
          done += writeSync(target, piece, done, piece.length - done, to + done);
        to += piece.length;
      }
      from += bytes;
    }
  } finally {
    closeSync(target);
  }
}
