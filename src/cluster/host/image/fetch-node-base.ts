// The layers of a base image with Node.js, fetched from its registry. They are used unchanged, so
// a node or a registry that has them needs no second copy.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { formatBytes } from '../../../core/api/meta/byte-size.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { digestOf } from '../../node/image/digest.ts';
import { parseImageReference } from '../../node/image/reference.ts';
import type { RegistryClient } from '../../node/image/registry/client.ts';
import {
  chooseNode,
  layerOf,
  nodePrograms,
  type BaseImage,
  type Layer,
  type NodeBase,
  type NodeProgram,
} from './node-base.ts';

/** The layers are held in memory. The official images of Node.js have less than half of this. */
const BASE_BYTES_MAX = 1024 ** 3;
const ARCHIVE_BYTES_MAX = 2 * BASE_BYTES_MAX - 1;

/** Throws ImagePullError, and OrdinalError `ORD_IMAGE_BUILD`. */
export async function fetchNodeBase(
  client: RegistryClient,
  base: BaseImage,
  report: (line: string) => void,
): Promise<NodeBase> {
  const { signal } = new AbortController();
  const platform = { os: 'linux', architecture: base.platform.slice('linux/'.length) };
  const remote = await client.resolve(parseImageReference(base.image), { platform, signal });
  for (const warning of remote.warnings) report(`warning: ${warning}`);
  const totalBytes = remote.layers.reduce((sum, { size }) => sum + size, 0);
  if (totalBytes > BASE_BYTES_MAX)
    throw unusable(base, `it has more than ${formatBytes(BASE_BYTES_MAX)}`);
  report(`fetching ${base.image} for ${base.platform}: ${formatBytes(totalBytes)}`);
  const layers: Layer[] = [];
  const programs: NodeProgram[] = [];
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-image-'));
  try {
    for (const [index, layer] of remote.layers.entries()) {
      const file = join(folder, `${index}`);
      await client.download(remote, layer, { file, signal, onProgress: () => {} });
      const bytes = readFileSync(file);
      const archive = archiveIn(bytes, layer.mediaType, base);
      layers.push(archive === bytes ? layerOf(archive) : { bytes, diffId: digestOf(archive) });
      // A later layer replaces the files of an earlier one.
      programs.unshift(...nodePrograms(archive));
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return { layers, ...chooseNode(programs, base) };
}

function archiveIn(bytes: Buffer, mediaType: string, base: BaseImage): Buffer {
  if (mediaType.endsWith('.tar')) return bytes;
  try {
    return gunzipSync(bytes, { maxOutputLength: ARCHIVE_BYTES_MAX });
  } catch {
    throw unusable(base, `a layer (${mediaType}) is too large, or is not compressed with gzip`);
  }
}

const unusable = ({ image }: BaseImage, reason: string) =>
  new OrdinalError('ORD_IMAGE_BUILD', `${image} cannot be the base image: ${reason}`, {
    action: 'choose another --base-image, or let a container engine fetch it with --in',
  });
