// Pulls one image into the store: resolves its manifest at the registry, downloads and unpacks the
// missing layers, and names the image.
import type { Platform } from './platform.ts';
import { formatReference, parseImageReference, repositoryName } from './reference.ts';
import type { RegistryClient } from './registry/client.ts';
import type { Keyring } from './registry/credentials.ts';
import { parseImageConfig } from './store/image-config.ts';
import type { StoredImage } from './store/image-records.ts';
import type { ImageStore } from './store/image-store.ts';
import { pullLayers } from './store/pull-layers.ts';

export interface PullImageOptions {
  readonly image: string;
  readonly store: ImageStore;
  readonly client: RegistryClient;
  readonly keyring: Keyring;
  readonly platform: Platform;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: { doneBytes: number; totalBytes: number }) => void;
  /** A sentence that the user should read. */
  readonly onWarning: (text: string) => void;
}

/** Throws ImagePullError, or OrdinalError if the store rejects the image. */
export async function pullImage(options: PullImageOptions): Promise<StoredImage> {
  const { image, store, client, keyring, platform, signal, onProgress, onWarning } = options;
  const reference = parseImageReference(image);
  const present = store.find(formatReference(reference));
  const known = (present?.repoDigests ?? []).map((name) => name.slice(name.indexOf('@') + 1));
  const resolving = { platform, signal, keyring };
  const changed = await client.resolveIfChanged(reference, known, resolving);
  // The image may have been removed during that request.
  const unchanged = changed ? undefined : present && store.find(present.id);
  if (unchanged) return unchanged;
  const remote = changed ?? (await client.resolve(reference, resolving));
  remote.warnings.forEach(onWarning);
  const { diffIds } = parseImageConfig(Buffer.from(remote.config.bytes).toString());
  const done = new Map<string, number>();
  const totalBytes = remote.layers.reduce((sum, { size }) => sum + size, 0);
  const progress = (digest: string, bytes: number) => {
    done.set(digest, bytes);
    onProgress({ doneBytes: [...done.values()].reduce((sum, part) => sum + part, 0), totalBytes });
  };
  const into = store.beginImport();
  try {
    await pullLayers({
      into,
      layers: remote.layers,
      diffIds,
      signal,
      download: (layer, file, stop) =>
        client.download(remote, layer, {
          file,
          signal: stop,
          onProgress: (bytes) => progress(layer.digest, bytes),
        }),
      onLayer: (layer) => progress(layer.digest, layer.size),
    });
    return await into.commit({
      config: Buffer.from(remote.config.bytes),
      manifestDigest: remote.manifest.digest,
      references: reference.digest === undefined ? [formatReference(reference)] : [],
      repoDigests: [`${repositoryName(reference)}@${remote.digest}`],
    });
  } finally {
    await into.close();
  }
}
