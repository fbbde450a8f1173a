// Loads a checkpoint into a data directory, for `ordinal up --from` and `ordinal reset`. The
// checkpoint is unpacked and verified in a staging directory before any existing data is changed.
import {
  createWriteStream,
  existsSync,
  mkdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { quotedOrdinal } from '../../core/shell/printed-commands.ts';
import { wantsContainer } from '../host/container/wants-container.ts';
import {
  createDataDirectory,
  dataDirectory,
  type DataDirectory,
} from '../host/directory/data-directory.ts';
import { assertNoForeignFiles } from '../host/directory/directory-mark.ts';
import { markDirectory, releaseDirectory } from '../host/directory/directory-owner.ts';
import { readServerRecord } from '../host/directory/server-record.ts';
import { markNewCluster, recordFallbackDirectory } from '../host/directory/working-directories.ts';
import { clusterLocationArguments } from '../host/lifecycle/cluster-location.ts';
import { readLastStart, rememberOptions } from '../host/lifecycle/last-options.ts';
import { assertNotRootCluster } from '../host/lifecycle/root-cluster.ts';
import { takeDirectory } from '../host/lifecycle/take-directory.ts';
import type { UpOptions } from '../host/lifecycle/up-options.ts';
import { importedLogPath } from '../storage/copy-store.ts';
import { BodyReader, type ByteRange } from './body-reader.ts';
import { openCheckpoint, readPart, verifyBody, type Checkpoint } from './checkpoint-file.ts';
import { hasStore, memoryStoreError, containerUnsupportedError } from './local-cluster.ts';
import { optionsAfterLoad, savedOptions } from './plan/saved-options.ts';
import { removeTree, withStaging, type Staging } from './staging.ts';
import { unpackDisks } from './unpack-disks.ts';

export interface LoadOptions {
  readonly dataDir: string;
  readonly warn: (message: string) => void;
}

/**
 * Loads a checkpoint into the data directory of a new cluster, which `up` then starts. Throws
 * OrdinalError.
 */
export async function loadCheckpoint(file: string, asked: UpOptions & LoadOptions): Promise<void> {
  const { dataDir, warn, given } = asked;
  const checkpoint = openCheckpoint(resolve(file));
  if (asked.durability === 'memory') throw memoryStoreError();
  const saved = given.has('nodes') ? {} : savedOptions(checkpoint.options);
  if (wantsContainer({ ...asked, ...saved })) throw containerUnsupportedError();
  const directory = dataDirectory(dataDir);
  assertNotRootCluster(directory, 'up');
  const refuseCluster = () => {
    if (hasStore(directory) || readServerRecord(directory)) throw clusterExists(directory, file);
  };
  refuseCluster();
  const isNew = !existsSync(directory.root);
  createDataDirectory(directory);
  assertNoForeignFiles(directory);
  markDirectory(directory);
  markNewCluster(directory);
  try {
    await withStaging(directory, async (staging) => {
      await unpackCheckpoint(checkpoint, { directory, staging, warn });
      await replaceClusterData(checkpoint, { directory, staging }, refuseCluster);
    });
  } catch (error) {
    const isInUse = error instanceof OrdinalError && error.code === 'ORD_DATA_DIR_IN_USE';
    if (isNew && !isInUse && !hasStore(directory))
      rmSync(directory.root, { recursive: true, force: true });
    throw error;
  }
}

function clusterExists({ root }: DataDirectory, file: string): OrdinalError {
  const reset = quotedOrdinal('reset', '--to', file, ...clusterLocationArguments(root));
  return new OrdinalError(
    'ORD_CHECKPOINT',
    `there is already a cluster in ${root}; nothing was changed`,
    {
      action: `choose another --name, or replace its data: ${reset}`,
    },
  );
}

interface Target {
  readonly directory: DataDirectory;
  readonly staging: Staging;
}

export async function unpackCheckpoint(
  checkpoint: Checkpoint,
  target: Target & Pick<LoadOptions, 'warn'>,
): Promise<void> {
  const staged = dataDirectory(target.staging.path);
  for (const folder of [staged.store, staged.pki, staged.volumes])
    mkdirSync(folder, { mode: 0o700 });
  for (const [name, text] of Object.entries(checkpoint.pki)) {
    writeFileSync(join(staged.pki, name), text, { mode: name.endsWith('.crt') ? 0o644 : 0o600 });
  }
  const store = createWriteStream(importedLogPath(staged.store), { mode: 0o600 });
  await BodyReader.with(checkpoint.path, checkpoint.body.bytes, async (body) => {
    const rest = withoutDisks(checkpoint, body, staged.volumes);
    const verify = () => verifyBody(checkpoint, body);
    // Report a checksum error first. A damaged file also makes the unpacking fail, but with a less
    // helpful message.
    const results = await Promise.allSettled([
      rest.then(verify, verify),
      pipeline(readPart(checkpoint.path, checkpoint.store), store),
      rest.then((part) => part && unpackVolumes(checkpoint, part, target)),
    ]);
    for (const result of results)
      if (result.status === 'rejected') throw cannotUnpack(result.reason);
  });
  await unpackImages(checkpoint, target);
}

function cannotUnpack(cause: unknown): OrdinalError {
  if (cause instanceof OrdinalError) return cause;
  const message = `cannot unpack the checkpoint: ${errorMessage(cause)}; nothing was changed`;
  const action = 'check that the disk has free space';
  return new OrdinalError('ORD_CHECKPOINT', message, { action, cause });
}

/** Unpacks the disk images, and returns the rest of the archive of volumes. */
async function withoutDisks(
  { volumes }: Checkpoint,
  body: BodyReader,
  folder: string,
): Promise<ByteRange | undefined> {
  return volumes?.hasDisks ? await unpackDisks(body, volumes, folder) : volumes;
}

async function unpackVolumes(
  { path, volumes }: Checkpoint,
  part: ByteRange,
  { staging, warn }: Target & Pick<LoadOptions, 'warn'>,
): Promise<void> {
  const files = await staging.files();
  if (volumes?.hasDisks && !files.abilities?.runtime.volumeSizes) {
    warn(
      'the volumes were saved as disk images, which only root can mount; their pods may not start',
    );
  }
  await files.unpack(path, part, dataDirectory(staging.path).volumes);
}

async function unpackImages(
  { path, images }: Checkpoint,
  { directory, staging, warn }: Target & Pick<LoadOptions, 'warn'>,
): Promise<void> {
  if (!images) return;
  const { importImages, describeImageStore } = await import('./saved-images.ts');
  const files = await staging.files();
  if (images.storeKind === describeImageStore(files.abilities)) {
    return await importImages(directory, images, (folder) => files.unpack(path, images, folder));
  }
  warn(`the images were saved on ${images.storeKind} and do not fit here, so pods will pull them`);
}

/**
 * Replaces the cluster's data with the unpacked checkpoint. The store is removed first and
 * installed last, so that an interrupted replacement cannot be mistaken for a cluster.
 */
export async function replaceClusterData(
  checkpoint: Checkpoint,
  { directory, staging }: Target,
  check: () => void,
): Promise<void> {
  const found = await takeDirectory(directory);
  if ('running' in found) {
    const message = `another command has started the cluster in ${directory.root}`;
    throw new OrdinalError('ORD_DATA_DIR_IN_USE', message, { action: 'run this command again' });
  }
  try {
    check();
    const { store, pki, volumes, nodes, runtime } = directory;
    for (const path of [store, pki, volumes, nodes, runtime]) await removeTree(directory, path);
    rememberOptions(
      directory,
      optionsAfterLoad(readLastStart(directory).options, checkpoint.options),
    );
    recordFallbackDirectory(directory, checkpoint.fallbackWorksInPvc === true);
    for (const path of [volumes, pki, store]) renameSync(join(staging.path, basename(path)), path);
  } finally {
    releaseDirectory(found.held);
  }
}
