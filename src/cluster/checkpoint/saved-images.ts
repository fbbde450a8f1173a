// Saves and imports the container images of a checkpoint. Layers are saved unpacked, as the image
// store keeps them, so they can be imported only into a store whose files have the same owners.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { DataDirectory } from '../host/directory/data-directory.ts';
import { openImages } from '../host/image/place-images.ts';
import { formatReference, parseImageReference } from '../node/image/reference.ts';
import { chainIdsOf } from '../node/image/store/digest.ts';
import { parseImageConfig } from '../node/image/store/image-config.ts';
import { readRecords } from '../node/image/store/image-records.ts';
import type { ImageStore } from '../node/image/store/image-store.ts';
import { layerPath } from '../node/image/store/layer-store.ts';
import type { SandboxAbilities } from '../node/runtime/sandbox/probe-sandbox.ts';

interface SavedImage {
  /** The image's configuration, kept byte for byte because its digest is the image ID. */
  readonly config: string;
  readonly manifestDigest: string | undefined;
  readonly references: readonly string[];
  readonly repoDigests: readonly string[];
}

export interface SavedImages {
  /** See `describeImageStore`. */
  readonly storeKind: string;
  readonly list: readonly SavedImage[];
}

/**
 * Describes the architecture and file ownership of this machine's image store, such as `x64, as
 * root`.
 */
export function describeImageStore(abilities: SandboxAbilities | undefined): string {
  if (!abilities) return 'a machine without images';
  const ids = abilities.ids === 'all' ? 'with' : 'without';
  return `${process.arch}, ${abilities.rootless ? `as a user ${ids} subordinate ids` : 'as root'}`;
}

const layersOf = ({ config }: SavedImage) => chainIdsOf(parseImageConfig(config).diffIds);

/**
 * Looks up the named images in the image store. In the result, `layers` are paths relative to
 * `folder`, and `missing` are the names that no pod has pulled yet.
 */
export async function findImages(directory: DataDirectory, names: readonly string[]) {
  const { store } = await openImages(directory);
  const found = names.map((name) => findByName(store, name));
  const list = readRecords(store).flatMap(({ id, config, manifestDigest }): SavedImage[] => {
    const image = found.find((storedImage) => storedImage?.id === id);
    return image
      ? [{ config, manifestDigest, references: image.references, repoDigests: image.repoDigests }]
      : [];
  });
  const layers = [...new Set(list.flatMap(layersOf))].map(layerPath);
  return {
    list,
    folder: store.directory,
    layers,
    missing: names.filter((_, index) => !found[index]),
  };
}

function findByName(store: ImageStore, name: string) {
  try {
    return store.find(formatReference(parseImageReference(name)));
  } catch {
    return undefined; // the image name in a pod may be invalid
  }
}

/**
 * Imports saved images into the image store. `unpack` writes their layers into a folder, and is not
 * called if the store already has all layers.
 */
export async function importImages(
  directory: DataDirectory,
  { list }: SavedImages,
  unpack: (folder: string) => Promise<void>,
): Promise<void> {
  const importing = (await openImages(directory)).store.beginImport();
  try {
    const missing: string[] = [];
    for (const id of new Set(list.flatMap(layersOf)))
      if (!(await importing.hasLayer(id))) missing.push(id);
    const folder = importing.scratchFile('layers');
    if (missing.length > 0) {
      mkdirSync(folder);
      await unpack(folder);
    }
    for (const id of missing) importing.adoptLayer(id, join(folder, layerPath(id)));
    for (const image of list)
      await importing.commit({ ...image, config: Buffer.from(image.config), isLoaded: true });
  } finally {
    await importing.close();
  }
}
