// The image store. Layers are directories for overlay mounts, shared by images and containers.
// Several processes may use one store, and any may be killed at any moment.
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock, type Clock } from '../../../../core/base/clock.ts';
import { commandRunner, type CommandRunner } from '../../runtime/command-runner.ts';
import type { ImageUser } from '../../runtime/images-in-use.ts';
import { collectGarbage, type CollectedGarbage } from './collect-garbage.ts';
import { ImageImport, nameImage, removeWorkspaces } from './image-import.ts';
import {
  dropName,
  imageFile,
  imageIdOf,
  withoutTagIfDigest,
  readImage,
  readNames,
  readRecords,
  touchImage,
  type StoredImage,
} from './image-records.ts';
import { possiblyIncompleteLayers } from './layer-store.ts';
import { attributeMap, type AttributeMap } from './owner-map.ts';
import type { GarbageOptions } from './plan-garbage.ts';
import {
  importsDirectory,
  LAYERS,
  removeTrees,
  STORE_DIRECTORIES,
  type StoreContext,
} from './store-context.ts';
import { imageUsers } from './store-users.ts';
import { DEFAULT_LIMITS, type LayerLimits } from './unpack-layer.ts';
import { listWorkspaces, listDirectoryIfExists } from './workspace.ts';

export interface ImageStoreOptions {
  /**
   * The store's absolute path, which is created if missing. A short path is better, because an
   * overlay's mount options list each layer in it.
   */
  readonly directory: string;
  /**
   * Command that enters the user namespace in which layers are written and removed, such as
   * `unshare --user --map-root-user`; empty for the machine's root.
   */
  readonly prefix?: readonly string[];
  /** With `single`, the user namespace maps only one user, who becomes the owner of all files. */
  readonly ids: 'all' | 'single';
  readonly limits?: Partial<LayerLimits>;
  /** The maximum length of `lowerdir=` in an overlay's mount options. */
  readonly lowerBytesMax?: number;
  readonly clock?: Clock;
}

export interface RemovedImage extends CollectedGarbage {
  /** The names that were removed. */
  readonly names: readonly string[];
}

export interface ImageStore {
  readonly directory: string;
  /**
   * Finds an image by canonical reference (`docker.io/library/postgres:17`), name with digest, or
   * image ID. This reads only a few small files.
   */
  find(reference: string): StoredImage | undefined;
  list(): StoredImage[];
  beginImport(): ImageImport;
  /** Removes a name, or all names of an ID. An unused image is deleted with its last name. */
  remove(reference: string, options?: Pick<GarbageOptions, 'inUse'>): Promise<RemovedImage>;
  /** Removes unnamed images, layers that no image uses, and whatever else `options` request. */
  collectGarbage(options: GarbageOptions): Promise<CollectedGarbage>;
  /** Records that the image was just used. */
  touch(imageId: string): void;
  /** Who uses which image, in all clusters that share the store. */
  users(): ReadonlyMap<string, readonly ImageUser[]>;
  /** Adds names to a stored image. Returns undefined if the image is not in the store. */
  name(imageId: string, references: readonly string[]): Promise<StoredImage | undefined>;
}

/**
 * The default length limit of `lowerdir=`. Mount options are limited to 4096 bytes, and the
 * container's own directories need the rest.
 */
const LOWER_BYTES_MAX = 3072;

/** Opens a store, and removes what killed processes and power failures have left in it. */
export async function openImageStore(options: ImageStoreOptions): Promise<ImageStore> {
  const { directory, ids, prefix = [], clock = systemClock } = options;
  const runner = commandRunner(prefix);
  let attributes: Promise<AttributeMap> | undefined;
  let takesWhiteouts: Promise<boolean> | undefined;
  const context: StoreContext = {
    directory,
    ids,
    clock,
    runner,
    attributes: () => (attributes ??= attributeMap(runner, ids)),
    takesWhiteouts: (workspace) => (takesWhiteouts ??= tryWhiteout(runner, workspace)),
    limits: { ...DEFAULT_LIMITS, ...options.limits },
    lowerBytesMax: options.lowerBytesMax ?? LOWER_BYTES_MAX,
  };
  // The store is private, because other users must not be able to run the setuid programs in
  // images.
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  for (const name of STORE_DIRECTORIES) mkdirSync(join(directory, name), { recursive: true });
  await removeLeftovers(context);
  return {
    directory,
    find(reference) {
      const id = imageIdOf(context, reference);
      return id === undefined ? undefined : readImage(context, id);
    },
    list() {
      const names = readNames(context);
      return readRecords(context).flatMap(({ id }) => readImage(context, id, names) ?? []);
    },
    beginImport: () => new ImageImport(context),
    remove: (reference, garbage = {}) => removeImage(context, reference, garbage),
    collectGarbage: (garbage) => collectGarbage(context, garbage),
    touch: (imageId) => touchImage(context, imageId),
    users: () => imageUsers(directory, clock.now()),
    name: (imageId, references) => nameImage(context, imageId, references),
  };
}

async function tryWhiteout(runner: CommandRunner, workspace: string): Promise<boolean> {
  const trial = join(workspace, 'whiteout');
  const { exitCode } = await runner.run(['mknod', trial, 'c', '0', '0']);
  rmSync(trial, { force: true });
  return exitCode === 0;
}

async function removeLeftovers(context: StoreContext): Promise<void> {
  const torn = possiblyIncompleteLayers(context);
  const whole = listDirectoryIfExists(join(context.directory, LAYERS)).filter(
    (name) => !torn.includes(name),
  );
  for (const { id, layers } of readRecords(context)) {
    if (layers.every((name) => whole.includes(name))) continue;
    rmSync(imageFile(context, id), { force: true });
  }
  await removeTrees(
    context,
    torn.map((name) => join(context.directory, LAYERS, name)),
  );
  const dead = listWorkspaces(importsDirectory(context)).filter(({ isAlive }) => !isAlive);
  await removeWorkspaces(context, dead);
}

async function removeImage(
  context: StoreContext,
  reference: string,
  garbage: Pick<GarbageOptions, 'inUse'>,
): Promise<RemovedImage> {
  const id = imageIdOf(context, reference);
  const image = id === undefined ? undefined : readImage(context, id);
  if (!image) return { names: [], kept: [], images: [], freedBytes: 0 };
  const names = namesToDrop(image, withoutTagIfDigest(reference));
  for (const name of names) dropName(context, name);
  return { ...(await collectGarbage(context, garbage)), names };
}

/** As in Docker, removing a repository's last tag also removes its digest references. */
function namesToDrop({ references, repoDigests }: StoredImage, reference: string): string[] {
  const all = [...references, ...repoDigests];
  if (!all.includes(reference)) return all;
  const repository = (name: string) => name.replace(/@.*$|:[^:/]+$/, '');
  const isLast = !references.some(
    (other) => other !== reference && repository(other) === repository(reference),
  );
  const digests = repoDigests.filter((name) => repository(name) === repository(reference));
  return [reference, ...(isLast && !reference.includes('@') ? digests : [])];
}
