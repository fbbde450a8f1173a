// Carries out plan-garbage.ts. Garbage is first moved aside while other processes wait, and then
// deleted without blocking them.
import { existsSync, mkdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCode } from '../../../../core/base/errors.ts';
import { dropName, imageFile, readNames, readRecords } from './image-records.ts';
import { readLayer } from './layer-store.ts';
import { planGarbage, type GarbageOptions, type GarbagePlan } from './plan-garbage.ts';
import {
  DOWNLOADS,
  importsDirectory,
  LAYERS,
  LAYER_LINKS_DIRECTORY,
  removeTrees,
  type StoreContext,
} from './store-context.ts';
import { imageUsers } from './store-users.ts';
import {
  createWorkspace,
  listDirectoryIfExists,
  whileCollectingGarbage,
  type Workspace,
} from './workspace.ts';

export interface CollectedGarbage {
  /** Ids of the removed images. */
  readonly images: readonly string[];
  /** Sizes of the removed layers, unpacked. */
  readonly freedBytes: number;
  /** Names that the removed images had. */
  readonly names: readonly string[];
  /** Unused images that were kept despite the shortage, because they were loaded by hand. */
  readonly kept: readonly string[];
}

/** How long partial downloads are kept. */
const DOWNLOAD_KEPT_MS = 24 * 3_600_000;

/**
 * The prefix for claims that protect an image from garbage collection. The image's ID follows it.
 */
export const IMAGE_CLAIM = 'image-';

export async function collectGarbage(
  context: StoreContext,
  options: GarbageOptions,
): Promise<CollectedGarbage> {
  const workspace = createWorkspace(importsDirectory(context));
  try {
    return whileCollectingGarbage(workspace, (claimed) => {
      const names = readNames(context);
      const plan = decide(context, { claimed, names }, options);
      const { images, freedBytes, kept = [] } = plan;
      removeRecords(context, plan, names);
      moveLayers(context, workspace, plan.layers);
      removeOldDownloads(context);
      return { images, freedBytes, names: tagsOf(names, images), kept: tagsOf(names, kept) };
    });
  } finally {
    await removeTrees(context, [workspace.path]);
  }
}

type Names = ReadonlyMap<string, string>;

/** The tagged names of the images, without digest references. */
function tagsOf(names: Names, images: readonly string[]): string[] {
  const tags = [...names].filter(([name, image]) => !name.includes('@') && images.includes(image));
  return tags.map(([name]) => name).sort();
}

function decide(
  context: StoreContext,
  { claimed, names }: { claimed: ReadonlySet<string>; names: Names },
  options: GarbageOptions,
): GarbagePlan {
  const layers = listDirectoryIfExists(join(context.directory, LAYERS));
  const images = [...claimed]
    .filter((name) => name.startsWith(IMAGE_CLAIM))
    .map((name) => name.slice(IMAGE_CLAIM.length).replace('-', ':'));
  // An image without a digest reference was not pulled, and so counts as loaded by hand. Version
  // 0.1.0 did not mark such images.
  const pulled = new Set([...names].flatMap(([name, image]) => (name.includes('@') ? image : [])));
  const snapshot = {
    now: context.clock.now(),
    images: readRecords(context).map((record) => {
      return { ...record, isLoaded: record.isLoaded === true || !pulled.has(record.id) };
    }),
    layers: new Map(layers.map((name) => [name, readLayer(context, name)?.sizeBytes ?? 0])),
    named: new Set(names.values()),
    claimed: new Set([...claimed, ...images]),
  };
  const users = imageUsers(context.directory, snapshot.now);
  return planGarbage(snapshot, { ...options, inUse: [...(options.inUse ?? []), ...users.keys()] });
}

function removeRecords(context: StoreContext, { images }: GarbagePlan, names: Names): void {
  const removed = new Set(images);
  for (const [name, image] of names) {
    if (removed.has(image)) dropName(context, name);
  }
  for (const id of images) rmSync(imageFile(context, id), { force: true });
}

function moveLayers(
  { directory }: StoreContext,
  workspace: Workspace,
  names: readonly string[],
): void {
  mkdirSync(join(workspace.path, 'trash'));
  for (const name of names) {
    try {
      renameSync(join(directory, LAYERS, name), join(workspace.path, 'trash', name));
    } catch (error) {
      // Another garbage collector has already removed the layer.
      if (systemErrorCode(error) !== 'ENOENT') throw error;
    }
  }
  for (const link of listDirectoryIfExists(join(directory, LAYER_LINKS_DIRECTORY))) {
    const path = join(directory, LAYER_LINKS_DIRECTORY, link);
    if (!existsSync(path)) rmSync(path, { force: true });
  }
}

function removeOldDownloads({ directory, clock }: StoreContext): void {
  for (const name of listDirectoryIfExists(join(directory, DOWNLOADS))) {
    const path = join(directory, DOWNLOADS, name);
    const modified = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (clock.now() - modified > DOWNLOAD_KEPT_MS) rmSync(path, { force: true });
  }
}
