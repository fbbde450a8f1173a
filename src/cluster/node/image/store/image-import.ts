// Imports one image: downloads its blobs, unpacks its layers in order, and names it. The layers are
// protected from garbage collection until the import is closed.
import { mkdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { OrdinalError, systemErrorCode } from '../../../../core/base/errors.ts';
import { digestOf } from '../digest.ts';
import { IMAGE_CLAIM } from './collect-garbage.ts';
import { chainId, chainIdsOf, digestName } from './digest.ts';
import { storedLayerFilePath, overlayLayers } from './flatten-layers.ts';
import { parseImageConfig } from './image-config.ts';
import {
  imageFile,
  writeJsonAtomically,
  putName,
  readImage,
  touchImage,
  type ImageRecord,
  type StoredImage,
} from './image-records.ts';
import {
  chainIdsUpTo,
  LAYER_FILES_DIRECTORY,
  installLayer,
  createLayerDirectory,
  readLayer,
  readTree,
  syncLayers,
  adoptLayer,
} from './layer-store.ts';
import { applyLayer, DEFAULT_ATTRIBUTES, DirectoryNode, formatListing } from './layer-tree.ts';
import { DOWNLOADS, importsDirectory, removeTrees, type StoreContext } from './store-context.ts';
import { unpackLayer } from './unpack-layer.ts';
import {
  protectFromCollection,
  createWorkspace,
  listDirectoryIfExists,
  type Workspace,
} from './workspace.ts';

export interface NewLayer {
  /** A path or a stream, compressed with gzip or zstd or uncompressed. */
  readonly source: string | Readable;
  /** Digest of the unpacked archive, as the image's configuration has it. */
  readonly diffId: string;
  /** Chain id of the layer below; undefined for the lowest. */
  readonly parent: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called with the number of bytes that were unpacked since the last call. */
  readonly onProgress?: ((bytes: number) => void) | undefined;
}

export interface NewImage {
  /** The configuration, byte for byte: its digest is the image's id. */
  readonly config: Buffer;
  readonly manifestDigest?: string | undefined;
  /**
   * Canonical names, such as `docker.io/library/postgres:17`. They are taken from any other image
   * that has them.
   */
  readonly references: readonly string[];
  /** `docker.io/library/postgres@sha256:…` */
  readonly repoDigests?: readonly string[];
  /** True if it was loaded by hand, so that it may not be pullable. */
  readonly isLoaded?: boolean;
}

const BLOBS = 'blobs';

export class ImageImport {
  readonly #context: StoreContext;
  readonly #workspace: Workspace;
  /**
   * Caches the merged tree of the layers added so far, because the next layer is usually added on
   * top of them.
   */
  #merged: { chain: readonly string[]; tree: DirectoryNode } | undefined;
  #closed: Promise<void> | undefined;

  constructor(context: StoreContext) {
    this.#context = context;
    this.#workspace = createWorkspace(importsDirectory(context));
    mkdirSync(join(this.#workspace.path, BLOBS));
  }

  /**
   * The file to download a blob into. It may already contain the first part of the blob from a
   * failed import. The caller fetches the rest and verifies the digest.
   */
  blobFile(digest: string): string {
    const name = digestName(digest);
    const file = join(this.#workspace.path, BLOBS, name);
    moveIfThere(join(this.#context.directory, DOWNLOADS, name), file);
    return file;
  }

  /** A temporary file that is deleted with the import. */
  scratchFile(name: string): string {
    return join(this.#workspace.path, `scratch-${name}`);
  }

  /** Deletes a downloaded blob that is no longer needed. */
  dropBlob(digest: string): void {
    rmSync(join(this.#workspace.path, BLOBS, digestName(digest)), { force: true });
  }

  /**
   * Whether the store has this layer. If so, the layer is kept at least until the import is closed.
   */
  async hasLayer(id: string): Promise<boolean> {
    const name = digestName(id);
    await protectFromCollection(this.#workspace, name, this.#context.clock);
    return readLayer(this.#context, name) !== undefined;
  }

  /** Unpacks a layer and returns its chain ID. Layers must be added one at a time, lowest first. */
  async addLayer(layer: NewLayer): Promise<string> {
    const id = chainId(layer.parent, layer.diffId);
    if (!(await this.hasLayer(id))) await this.#unpack(id, layer);
    else if (typeof layer.source !== 'string') layer.source.destroy();
    return id;
  }

  /** Takes over the directory of a layer that another store has written. */
  adoptLayer(id: string, tree: string): void {
    adoptLayer(this.#context, tree, digestName(id));
  }

  /** Makes the image visible under its names. It is durable after close(). */
  async commit(image: NewImage): Promise<StoredImage> {
    const { clock } = this.#context;
    const config = image.config.toString();
    const id = digestOf(image.config);
    const chain = chainIdsOf(parseImageConfig(config).diffIds);
    for (const layer of chain) {
      if (await this.hasLayer(layer)) continue;
      throw new OrdinalError('ORD_IMAGE_STORE', `a layer of the image is missing: ${layer}`);
    }
    await protectFromCollection(this.#workspace, `${IMAGE_CLAIM}${digestName(id)}`, clock);
    const { made, lower } = await overlayLayers(this.#context, this.#workspace, chain);
    const names = chain.map(digestName);
    const sizes = names.map((name) => readLayer(this.#context, name)?.sizeBytes ?? 0);
    const record: ImageRecord = {
      id,
      config,
      ...(image.manifestDigest === undefined ? {} : { manifestDigest: image.manifestDigest }),
      sizeBytes: sizes.reduce((sum, size) => sum + size, 0),
      layers: [...names, ...made],
      lower,
      ...(image.isLoaded ? { isLoaded: true } : {}),
    };
    writeJsonAtomically(this.#workspace, imageFile(this.#context, id), record);
    for (const name of [...image.references, ...(image.repoDigests ?? [])]) {
      putName(this.#context, this.#workspace, { name, image: id });
    }
    const stored = readImage(this.#context, id);
    if (stored) return stored;
    throw new OrdinalError('ORD_IMAGE_STORE', `cannot read back the record of the image ${id}`);
  }

  /**
   * Flushes the layers to disk and releases the claims. Partial downloads are kept for the next
   * import.
   */
  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  async #close(): Promise<void> {
    try {
      await syncLayers(this.#context);
    } finally {
      await removeWorkspaces(this.#context, [this.#workspace]);
    }
  }

  async #unpack(id: string, { source, diffId, parent, signal, onProgress }: NewLayer) {
    const context = this.#context;
    const { chain, tree } = await this.#below(parent);
    // Clears the cached tree first, because a failure could leave it half changed.
    this.#merged = undefined;
    const name = digestName(id);
    const takesWhiteouts = await context.takesWhiteouts(this.#workspace.path);
    const directory = createLayerDirectory(this.#workspace.path, name);
    try {
      const { own, archiveBytes } = await unpackLayer({
        source,
        diffId,
        directory: join(directory, LAYER_FILES_DIRECTORY),
        runner: context.runner,
        ids: context.ids,
        limits: context.limits,
        lower: tree,
        layer: chain.length,
        lowerFile: (index, path) => storedLayerFilePath(chain[index] ?? '', path),
        mapAttributes: await context.attributes(),
        takesWhiteouts,
        signal,
        onProgress,
      });
      const listing = formatListing(own);
      const record = { parent, sizeBytes: archiveBytes, lacksWhiteouts: !takesWhiteouts };
      installLayer(context, directory, { name, listing, ...record });
      const merged = tree ?? new DirectoryNode(DEFAULT_ATTRIBUTES);
      applyLayer(merged, own);
      this.#merged = { chain: [...chain, id], tree: merged };
    } finally {
      await removeTrees(context, [directory]);
    }
  }

  /** The chain and merged tree below the next layer. */
  async #below(
    parent: string | undefined,
  ): Promise<{ chain: readonly string[]; tree: DirectoryNode | undefined }> {
    if (parent === undefined) return { chain: [], tree: undefined };
    if (this.#merged?.chain.at(-1) === parent) return this.#merged;
    await this.hasLayer(parent);
    const chain = chainIdsUpTo(this.#context, parent);
    for (const id of chain) await this.hasLayer(id);
    return { chain, tree: readTree(this.#context, chain) };
  }
}

/**
 * Gives a stored image these names, and protects the image from garbage collection meanwhile.
 * Returns undefined if the image does not exist.
 */
export async function nameImage(
  context: StoreContext,
  id: string,
  references: readonly string[],
): Promise<StoredImage | undefined> {
  const workspace = createWorkspace(importsDirectory(context));
  try {
    await protectFromCollection(workspace, `${IMAGE_CLAIM}${digestName(id)}`, context.clock);
    if (!readImage(context, id)) return undefined;
    for (const name of references) putName(context, workspace, { name, image: id });
    touchImage(context, id);
    return readImage(context, id);
  } finally {
    await removeWorkspaces(context, [workspace]);
  }
}

/** Removes workspaces, but keeps what was downloaded in them. */
export async function removeWorkspaces(
  context: StoreContext,
  workspaces: readonly Workspace[],
): Promise<void> {
  for (const { path } of workspaces) {
    for (const name of listDirectoryIfExists(join(path, BLOBS))) {
      const kept = join(context.directory, DOWNLOADS, name);
      const blob = join(path, BLOBS, name);
      if (sizeOf(blob) > sizeOf(kept)) moveIfThere(blob, kept);
    }
  }
  await removeTrees(
    context,
    workspaces.map(({ path }) => path),
  );
}

function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

/** Moves a file, unless it is missing because another process has taken it first. */
function moveIfThere(from: string, to: string): void {
  try {
    renameSync(from, to);
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw error;
  }
}
