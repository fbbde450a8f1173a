// The layout of an image store's directory, and the context that all parts of the store share.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { sleep, type Clock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { CommandRunner } from '../../runtime/command-runner.ts';
import type { AttributeMap } from './owner-map.ts';
import type { LayerLimits } from './unpack-layer.ts';

export interface StoreContext {
  readonly directory: string;
  /** Runs programs that may change the files of layers. */
  readonly runner: CommandRunner;
  readonly ids: 'all' | 'single';
  /** Reduces file attributes to those that the runner can write. */
  readonly attributes: () => Promise<AttributeMap>;
  /**
   * Probes once whether whiteout devices can be created. That is impossible if the store is itself
   * on an overlay, as it is in a container.
   */
  readonly takesWhiteouts: (workspace: string) => Promise<boolean>;
  readonly clock: Clock;
  readonly limits: LayerLimits;
  /** The maximum length of `lowerdir=`, because mount options must fit into one page. */
  readonly lowerBytesMax: number;
}

/** Directories of a store. */
export const LAYERS = 'layers';
/** Short links to the layers' files, because mount options must be short. */
export const LAYER_LINKS_DIRECTORY = 'l';
export const IMAGES = 'images';
/** One file for each name of an image. */
export const IMAGE_NAMES_DIRECTORY = 'names';
/** The workspaces of imports in progress. */
const IMPORTS = 'imports';
/** Blobs of which a part was downloaded. */
export const DOWNLOADS = 'downloads';

/** A folder for each cluster. */
export const CLUSTERS_DIRECTORY = 'users';

export const STORE_DIRECTORIES = [
  LAYERS,
  LAYER_LINKS_DIRECTORY,
  IMAGES,
  IMAGE_NAMES_DIRECTORY,
  IMPORTS,
  DOWNLOADS,
  CLUSTERS_DIRECTORY,
];

/** Removal is retried, because an orphaned tar keeps writing until it has consumed its input. */
const REMOVAL_TRIES = 40;
const REMOVAL_PAUSE_MS = 50;

/** Removes directories that may have files of other owners in them. */
export async function removeTrees(
  { runner, clock }: Pick<StoreContext, 'runner' | 'clock'>,
  paths: readonly string[],
): Promise<void> {
  const present = paths.filter((path) => existsSync(path));
  if (present.length === 0) return;
  for (let tries = 1; ; tries++) {
    const { exitCode, stderr } = await runner.run(['rm', '-rf', '--', ...present]);
    if (exitCode === 0) return;
    if (tries === REMOVAL_TRIES) {
      const what = 'cannot remove unused image data';
      throw new OrdinalError('ORD_IMAGE_STORE', `${what}: ${stderr.trim()}`);
    }
    await sleep(clock, REMOVAL_PAUSE_MS);
  }
}

export function importsDirectory({ directory }: Pick<StoreContext, 'directory'>): string {
  return join(directory, IMPORTS);
}
