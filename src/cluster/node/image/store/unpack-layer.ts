// Decompresses, verifies, rewrites and extracts a layer in one streaming pass.
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import type { Readable } from 'node:stream';
import { damagedArchiveError } from '../../../../core/archive/tar-entry.ts';
import { TarReader } from '../../../../core/archive/tar-reader.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { CommandRunner } from '../../runtime/command-runner.ts';
import { decompress } from './decompress.ts';
import { LayerRewriter, type RewriterOptions } from './layer-rewriter.ts';
import type { DirectoryNode } from './layer-tree.ts';
import { TarExtraction } from './tar-extraction.ts';

export interface LayerLimits {
  /** Bytes of one layer's archive, unpacked. */
  readonly layerBytes: number;
  /** The maximum number of entries (files, directories, links and whiteouts) in one layer. */
  readonly layerEntries: number;
}

/** The default limits are far above real images, but low enough not to exhaust memory. */
export const DEFAULT_LIMITS: LayerLimits = { layerBytes: 256 * 2 ** 30, layerEntries: 3_000_000 };

/** The limit for padding after the end of the archive, far above that of real layers. */
const AFTER_END_BYTES_MAX = 64 * 2 ** 20;

export interface UnpackOptions extends Pick<
  RewriterOptions,
  'lower' | 'layer' | 'lowerFile' | 'mapAttributes' | 'takesWhiteouts'
> {
  /** A path or a stream. */
  readonly source: string | Readable;
  /** Digest of the unpacked archive, `sha256:…`. */
  readonly diffId: string;
  /** The empty target directory. After a failure, its content must be discarded. */
  readonly directory: string;
  readonly runner: CommandRunner;
  readonly ids: 'all' | 'single';
  readonly limits: LayerLimits;
  readonly signal?: AbortSignal | undefined;
  /** Called with the number of bytes that were unpacked since the last call. */
  readonly onProgress?: ((bytes: number) => void) | undefined;
}

export interface UnpackedLayer {
  readonly own: DirectoryNode;
  readonly archiveBytes: number;
}

/** Writes a layer into a directory; throws OrdinalError when it does not match `diffId`. */
export async function unpackLayer(options: UnpackOptions): Promise<UnpackedLayer> {
  const { source, signal, directory, runner, ids, limits } = options;
  signal?.throwIfAborted();
  const stream = typeof source === 'string' ? openFile(source) : source;
  const extraction = new TarExtraction({ runner, directory, ids });
  const rewriter = new LayerRewriter({
    ...options,
    output: extraction,
    entriesMax: limits.layerEntries,
  });
  const stop = () => void stream.destroy(signal?.reason as Error);
  signal?.addEventListener('abort', stop, { once: true });
  try {
    const archiveBytes = await transfer(stream, { ...options, rewriter, extraction });
    rewriter.finish();
    await extraction.finish();
    return { own: rewriter.own, archiveBytes };
  } catch (error) {
    await extraction.abort();
    signal?.throwIfAborted();
    throw error;
  } finally {
    signal?.removeEventListener('abort', stop);
    if (typeof source === 'string') stream.destroy();
  }
}

interface Transfer extends UnpackOptions {
  readonly rewriter: LayerRewriter;
  readonly extraction: TarExtraction;
}

/** Returns the length of the archive when all of it was read and its digest is right. */
async function transfer(stream: Readable, options: Transfer): Promise<number> {
  const { rewriter, extraction, diffId, limits, onProgress } = options;
  const [algorithm = ''] = diffId.split(':');
  const hash = createHash(algorithm);
  const reader = new TarReader(rewriter);
  let bytes = 0;
  let afterEnd = 0;
  for await (const chunk of decompress(stream)) {
    bytes += chunk.length;
    if (bytes > limits.layerBytes) {
      throw damagedArchiveError(
        `the layer is larger than ${limits.layerBytes} bytes when it is unpacked`,
      );
    }
    if (reader.ended) afterEnd += chunk.length;
    if (afterEnd > AFTER_END_BYTES_MAX)
      throw damagedArchiveError('the layer has data after the end of its archive');
    // The digest includes the bytes after the end of the archive.
    hash.update(chunk);
    reader.write(chunk);
    await extraction.flush();
    onProgress?.(chunk.length);
  }
  reader.end();
  const found = `${algorithm}:${hash.digest('hex')}`;
  if (found === diffId) return bytes;
  throw new OrdinalError('ORD_IMAGE_DIGEST', `a layer has an unexpected digest: ${found}`, {
    action: `Pull the image again; the layer with the diff id ${diffId} was expected.`,
  });
}

function openFile(path: string): Readable {
  return createReadStream(path, { highWaterMark: 256 * 1024 });
}
