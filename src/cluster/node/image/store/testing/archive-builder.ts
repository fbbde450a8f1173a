// For tests: layers and images as archives, made by a library that has nothing to do with our own
// reading and writing.
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { pack, type Header } from 'tar-stream';
import { digestOf } from '../../digest.ts';
import { chainIdsOf } from '../digest.ts';
import type { ImageImport } from '../image-import.ts';
import type { StoredImage } from '../image-records.ts';

export interface BuiltEntry extends Partial<Omit<Header, 'mtime' | 'pax'>> {
  readonly name: string;
  readonly content?: string | Buffer;
  /** Seconds since 1970. */
  readonly mtime?: number;
  /** PAX records. */
  readonly pax?: Readonly<Record<string, string>>;
}

/** `dir/`, `file`, or `link -> target`. */
function entryOf(entry: string | BuiltEntry): BuiltEntry {
  if (typeof entry !== 'string') return entry;
  const [name = '', linkname] = entry.split(' -> ');
  return linkname === undefined ? { name } : { name, linkname, type: 'symlink' };
}

export type Layer = readonly (string | BuiltEntry)[];

export function hardLink(name: string, linkname: string): BuiltEntry {
  return { name, linkname, type: 'link' };
}

/** An archive of these entries, in this order; files contain their names. */
export async function archive(entries: Layer): Promise<Buffer> {
  const stream = pack();
  for (const { content, mtime = 1000, ...header } of entries.map(entryOf)) {
    const type = header.type ?? (header.name.endsWith('/') ? 'directory' : 'file');
    const data = type === 'file' ? (content ?? header.name) : '';
    stream.entry({ ...header, type, mtime: new Date(mtime * 1000) }, data);
  }
  stream.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

export interface BuiltImage {
  readonly config: Buffer;
  readonly id: string;
  /** Lowest first. */
  readonly layers: readonly {
    readonly tar: Buffer;
    readonly diffId: string;
    readonly blob: Buffer;
    readonly digest: string;
  }[];
}

export function buildImage(tars: readonly Buffer[], config: object = {}): BuiltImage {
  const layers = tars.map((tar) => {
    const blob = gzipSync(tar);
    return { tar, diffId: digestOf(tar), blob, digest: digestOf(blob) };
  });
  const text = JSON.stringify({
    architecture: 'amd64',
    os: 'linux',
    config,
    rootfs: { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) },
  });
  return { config: Buffer.from(text), id: digestOf(text), layers };
}

/** Brings an image into a store as a pull would, without a registry. */
export async function importImage(
  into: ImageImport,
  image: BuiltImage,
  references: readonly string[],
): Promise<StoredImage> {
  const chain = chainIdsOf(image.layers.map(({ diffId }) => diffId));
  for (const [index, { blob, diffId }] of image.layers.entries()) {
    await into.addLayer({ source: Readable.from([blob]), diffId, parent: chain[index - 1] });
  }
  return into.commit({ config: image.config, references });
}
