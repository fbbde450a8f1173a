// Pulls the layers of an image into the store. Several are downloaded at a time, and each is
// unpacked once it is complete and the layers below it are unpacked.
import { damagedArchiveError } from '../../../../core/archive/tar-entry.ts';
import { chainIdsOf } from './digest.ts';
import type { ImageImport } from './image-import.ts';

export interface PullOptions<Descriptor extends { readonly digest: string }> {
  readonly into: Pick<ImageImport, 'addLayer' | 'blobFile' | 'dropBlob' | 'hasLayer'>;
  /** The layers in manifest order, lowest first. */
  readonly layers: readonly Descriptor[];
  /** `rootfs.diff_ids` of the configuration. */
  readonly diffIds: readonly string[];
  /** Downloads the blob into the file, resuming any partial content, and verifies its digest. */
  readonly download: (layer: Descriptor, file: string, signal: AbortSignal) => Promise<void>;
  readonly signal?: AbortSignal | undefined;
  /**
   * Called when a layer is in the store. `was` says whether it was already present or had to be
   * pulled.
   */
  readonly onLayer?: (layer: Descriptor, was: 'present' | 'pulled') => void;
}

/**
 * The number of concurrent layer downloads, as in Docker and containerd by default. More downloads
 * would only share the bandwidth.
 */
const DOWNLOADS_AT_ONCE = 3;

/** Returns the chain ids. Layers that the store has already are not downloaded. */
export async function pullLayers<Descriptor extends { readonly digest: string }>(
  options: PullOptions<Descriptor>,
): Promise<string[]> {
  const { into, layers, diffIds, signal, onLayer } = options;
  if (layers.length !== diffIds.length) {
    const counts = `${layers.length} and ${diffIds.length}`;
    throw damagedArchiveError(`the manifest and the configuration have ${counts} layers`);
  }
  const chain = chainIdsOf(diffIds);
  const isPresent = await Promise.all(chain.map((id) => into.hasLayer(id)));
  const missing = layers.filter((_, index) => !isPresent[index]);
  const failure = new AbortController();
  const stop = AbortSignal.any([failure.signal, ...(signal ? [signal] : [])]);
  const downloads = startDownloads({ ...options, layers: missing, signal: stop });
  // The first failed download aborts the others with its error.
  for (const download of downloads.values()) download.catch((error) => failure.abort(error));
  try {
    for (const [index, layer] of layers.entries()) {
      const parent = chain[index - 1];
      const diffId = diffIds[index] ?? '';
      if (!isPresent[index]) {
        const source = await downloads.get(layer.digest);
        await into.addLayer({ source: source ?? '', diffId, parent, signal: stop });
        const isLastUse = !layers.slice(index + 1).some(({ digest }) => digest === layer.digest);
        if (isLastUse) into.dropBlob(layer.digest);
      }
      onLayer?.(layer, isPresent[index] ? 'present' : 'pulled');
    }
    return chain;
  } finally {
    failure.abort();
    // Waits for the aborted downloads, so that none writes after the import is closed.
    await Promise.allSettled(downloads.values());
  }
}

/** Returns the promised file for each digest, because an image can have the same layer twice. */
function startDownloads<Descriptor extends { readonly digest: string }>(
  options: PullOptions<Descriptor> & { readonly signal: AbortSignal },
): Map<string, Promise<string>> {
  const { into, layers, download, signal } = options;
  const inTurn = turnstile(DOWNLOADS_AT_ONCE);
  const fetch = async (layer: Descriptor) => {
    signal.throwIfAborted();
    const file = into.blobFile(layer.digest);
    await download(layer, file, signal);
    return file;
  };
  const unique = new Map(layers.map((layer) => [layer.digest, layer]));
  return new Map(Array.from(unique, ([digest, layer]) => [digest, inTurn(() => fetch(layer))]));
}

/** Limits concurrency to `places` calls, in FIFO order. */
function turnstile(places: number): <T>(work: () => Promise<T>) => Promise<T> {
  const waiting: (() => void)[] = [];
  let free = places;
  return async (work) => {
    if (free > 0) free--;
    else await new Promise<void>((resolve) => waiting.push(resolve));
    try {
      return await work();
    } finally {
      const next = waiting.shift();
      if (next) next();
      else free++;
    }
  };
}
