// `ordinal save`: writes a cluster into one file, as it is at one moment.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { systemClock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError, systemErrorCode } from '../../core/base/errors.ts';
import { formatTime } from '../../core/base/pure/time.ts';
import { readDirectoryOrEmpty } from '../../core/base/read-or-empty.ts';
import { VERSION } from '../../core/base/version.ts';
import type { DataDirectory } from '../host/directory/data-directory.ts';
import { releaseDirectory } from '../host/directory/directory-owner.ts';
import { replaceFile } from '../host/directory/replace-file.ts';
import { readServerRecord } from '../host/directory/server-record.ts';
import { fallbackWorksInPvc } from '../host/directory/working-directories.ts';
import { readLastStart } from '../host/lifecycle/last-options.ts';
import { takeDirectory } from '../host/lifecycle/take-directory.ts';
import { commandRunner, runOrThrow } from '../node/runtime/command-runner.ts';
import { enterClusterNamespace } from '../node/runtime/sandbox/cluster-namespace.ts';
import { volumeCopier } from '../node/volume/volume-copies.ts';
import { copyStore, exportLog } from '../storage/copy-store.ts';
import { assertReplaceable, CheckpointWriter, type CheckpointContents } from './checkpoint-file.ts';
import { hasStore, localCluster, memoryStoreError } from './local-cluster.ts';
import { whilePaused } from './pause.ts';
import { savedOptions } from './plan/saved-options.ts';
import { classifyVolumeFiles } from './plan/volume-files.ts';
import type { PodFileArchiver } from './pod-file-archiver.ts';
import { prepareStore } from './prepare-store.ts';
import { findImages, describeImageStore } from './saved-images.ts';
import { withStaging, type Staging } from './staging.ts';

export interface SaveOptions {
  readonly dataDir: string;
  readonly withImages: boolean;
  readonly signal: AbortSignal;
  readonly warn: (message: string) => void;
}

export interface SaveResult {
  readonly bytes: number;
  readonly volumes: number;
  readonly imageNames: readonly string[];
  readonly includedImages: number;
}

/** The file appears only when it is complete. Throws OrdinalError. */
export async function saveCheckpoint(file: string, options: SaveOptions): Promise<SaveResult> {
  const directory = localCluster(options.dataDir, 'save');
  if (!hasStore(directory)) throw memoryStoreError();
  const path = resolve(file);
  assertReplaceable(path);
  const draft = `${path}.${process.pid}.new`;
  let writer: CheckpointWriter | undefined;
  try {
    const opened = (writer = new CheckpointWriter(draft));
    const saved = await withStaging(directory, async (staging) => {
      await copyCluster(directory, staging);
      options.signal.throwIfAborted();
      return await writeCheckpoint(opened, { directory, staging }, options);
    });
    options.signal.throwIfAborted();
    writer = undefined;
    opened.close();
    replaceFile(draft, path);
    return saved;
  } catch (cause) {
    if (cause instanceof OrdinalError || systemErrorCode(cause) === undefined) throw cause;
    const action = 'check that its folder exists, is writable and has free space';
    throw new OrdinalError('ORD_CHECKPOINT', `cannot write ${path}: ${errorMessage(cause)}`, {
      action,
      cause,
    });
  } finally {
    writer?.close();
    rmSync(draft, { force: true });
  }
}

async function copyCluster(directory: DataDirectory, staging: Staging): Promise<void> {
  const found = await takeDirectory(directory);
  try {
    const hasNodes = readDirectoryOrEmpty(directory.nodes).length > 0;
    const files = hasNodes ? await staging.files() : undefined;
    // Use the server record even if the server was killed, because its pods may still be running.
    const record = readServerRecord(directory)?.record;
    await whilePaused(directory, record, async () => {
      copyStore(directory.store, join(staging.path, 'store'));
      if (files) await copyVolumes(directory, join(staging.path, 'volumes'), files);
    });
  } finally {
    if ('held' in found) releaseDirectory(found.held);
  }
}

interface Source {
  readonly directory: DataDirectory;
  readonly staging: Staging;
}

async function writeCheckpoint(
  writer: CheckpointWriter,
  source: Source,
  { withImages, warn }: SaveOptions,
): Promise<SaveResult> {
  const { directory, staging } = source;
  const { imageNames, removedLinks } = await prepareStore(join(staging.path, 'store'));
  if (removedLinks > 0) warn('links to other clusters are not saved');
  const store = await writer.addPart((descriptor) => {
    for (const piece of exportLog(join(staging.path, 'store'))) writeFileSync(descriptor, piece);
  });
  const volumes = await addVolumes(writer, staging);
  const images = withImages ? await addImages(writer, source, { imageNames, warn }) : undefined;
  const pki = readDirectoryOrEmpty(directory.pki).map(
    (name) => [name, readFileSync(join(directory.pki, name), 'utf8')] as const,
  );
  const bytes = await writer.finish({
    version: VERSION,
    savedAt: formatTime(systemClock.now()),
    options: savedOptions(readLastStart(directory).options),
    fallbackWorksInPvc: fallbackWorksInPvc(directory),
    pki: Object.fromEntries(pki),
    imageNames,
    store,
    ...(volumes && { volumes }),
    ...(images && { images }),
  });
  const { live } = classifyVolumeFiles(readDirectoryOrEmpty(join(staging.path, 'volumes')));
  return { bytes, volumes: live.length, imageNames, includedImages: images?.list.length ?? 0 };
}

async function addVolumes(
  writer: CheckpointWriter,
  staging: Staging,
): Promise<CheckpointContents['volumes']> {
  const folder = join(staging.path, 'volumes');
  const names = readDirectoryOrEmpty(folder);
  if (names.length === 0) return undefined;
  await dropZeros(folder);
  const files = await staging.files();
  // Disks at the start of the archive are unpacked faster; see unpack-disks.ts.
  const disks = names.filter((name) => name.endsWith('.disk'));
  const ordered = [...new Set([...disks, ...names])];
  const part = await writer.addPart((descriptor) => files.pack(descriptor, folder, ordered));
  return { ...part, hasDisks: disks.length > 0 };
}

async function addImages(
  writer: CheckpointWriter,
  { directory, staging }: Source,
  { imageNames, warn }: { imageNames: readonly string[]; warn: SaveOptions['warn'] },
): Promise<CheckpointContents['images']> {
  if (imageNames.length === 0) return undefined;
  const { list, folder, layers, missing } = await findImages(directory, imageNames);
  if (missing.length > 0)
    warn(`these images have not been pulled, so they are not saved: ${missing.join(', ')}`);
  if (layers.length === 0) return undefined;
  const files = await staging.files();
  const part = await writer.addPart((descriptor) => files.pack(descriptor, folder, layers));
  return { ...part, list, storeKind: describeImageStore(files.abilities) };
}

/**
 * Copies all volumes and snapshots of a cluster as they are at one moment. Call it while the server
 * is paused.
 */
async function copyVolumes(
  directory: DataDirectory,
  target: string,
  files: PodFileArchiver,
): Promise<void> {
  const { live, unchanging } = classifyVolumeFiles(readDirectoryOrEmpty(directory.volumes));
  mkdirSync(target);
  // The disks are mounted, and can be frozen, only in the cluster's namespace.
  const enter = enterClusterNamespace(directory.runtime);
  const runner = enter ? commandRunner(enter) : files.runner;
  const at = (name: string) => join(directory.volumes, name);
  if (live.length > 0) {
    await volumeCopier(runner)(live.map((name) => ({ from: at(name), to: join(target, name) })));
  }
  if (unchanging.length === 0) return;
  const failure = { code: 'ORD_CHECKPOINT', what: 'cannot copy the snapshots' } as const;
  await runOrThrow(runner, ['cp', '-al', '--', ...unchanging.map(at), target], failure);
}

/**
 * Turns the zeros in disk images into holes. A new XFS file system has a log of 64 MiB of zeros,
 * which need not be stored or unpacked.
 */
async function dropZeros(folder: string): Promise<void> {
  const { live } = classifyVolumeFiles(readDirectoryOrEmpty(folder));
  const disks = readDirectoryOrEmpty(folder).filter((name) =>
    live.some((volume) => name === `${volume}.disk`),
  );
  // A failure of `fallocate` is harmless: the checkpoint is only larger.
  for (const disk of disks)
    await commandRunner().run(['fallocate', '--dig-holes', join(folder, disk)]);
}
