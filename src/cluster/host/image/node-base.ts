// The lower layers of a program's image, which contain Node.js and the files that it needs.
import { posix } from 'node:path';
import { gzipSync } from 'node:zlib';
import { TarReader } from '../../../core/archive/tar-reader.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { digestOf } from '../../node/image/digest.ts';

export interface Layer {
  /** A tar archive, compressed with gzip. */
  readonly bytes: Uint8Array;
  /** The digest of the uncompressed archive. */
  readonly diffId: string;
}

export interface NodeProgram {
  /** The absolute path of `node` in the layers. */
  readonly node: string;
  /** The OCI architecture name: `amd64`, `arm64`. */
  readonly architecture: string;
}

export interface NodeBase extends NodeProgram {
  readonly layers: readonly Layer[];
}

export interface BaseImage {
  readonly image: string;
  /** `linux/ARCHITECTURE`. */
  readonly platform: string;
}

export const layerOf = (archive: Buffer): Layer => ({
  bytes: gzipSync(archive),
  diffId: digestOf(archive),
});

/** An ELF header names the processor in two bytes at this offset. */
const ELF_MACHINE_AT = 18;
const ELF_MACHINES: Readonly<Record<number, string>> = { 62: 'amd64', 183: 'arm64' };

/** Finds the `node` binaries and reads their architecture, which an image may misstate. */
export function nodePrograms(archive: Buffer): NodeProgram[] {
  const programs: NodeProgram[] = [];
  let node: string | undefined;
  const reader = new TarReader({
    dataEnd() {},
    entry({ name, type }) {
      node = type === 'file' && /(^|\/)bin\/node$/.test(name) ? posix.join('/', name) : undefined;
    },
    data(chunk) {
      if (node !== undefined && chunk.toString('latin1', 0, 4) === '\x7fELF') {
        const architecture = ELF_MACHINES[chunk.readUInt16LE(ELF_MACHINE_AT)];
        programs.push({ node, architecture: architecture ?? 'another architecture' });
      }
      node = undefined;
    },
  });
  reader.write(archive);
  return programs;
}

/** Throws OrdinalError `ORD_IMAGE_BUILD`. */
export function chooseNode(programs: readonly NodeProgram[], base: BaseImage): NodeProgram {
  const found = programs.find(({ architecture }) => `linux/${architecture}` === base.platform);
  if (found) return found;
  const other = programs[0] ? `, only for ${programs[0].architecture}` : '';
  const message = `${base.image} contains no Node.js for ${base.platform}${other}`;
  throw new OrdinalError('ORD_IMAGE_BUILD', message, { action: 'choose another --base-image' });
}
