// The directory where a checkpoint is assembled or unpacked. Only one command uses it at a time. If
// that command is killed, the next command removes what it left behind.
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OrdinalError } from '../../core/base/errors.ts';
import { CHECKPOINT_STAGING, type DataDirectory } from '../host/directory/data-directory.ts';
import { isRunning, thisProcess, type KnownProcess } from '../host/process/known-process.ts';
import { readRecord } from '../node/runtime/disk-record.ts';
import { createPodFileArchiver, type PodFileArchiver } from './pod-file-archiver.ts';

export interface Staging {
  readonly path: string;
  /**
   * Returns the tools for files that pods own. They are created on demand, because that probes the
   * machine, which a cluster without volumes does not need.
   */
  files(): Promise<PodFileArchiver>;
}

/** Throws OrdinalError `ORD_DATA_DIR_IN_USE`. */
export async function withStaging<T>(
  directory: DataDirectory,
  use: (staging: Staging) => Promise<T>,
): Promise<T> {
  const path = join(directory.root, CHECKPOINT_STAGING);
  const userFile = join(path, 'user.json');
  if (isRunning(readRecord<KnownProcess>(userFile))) {
    const message = `another command is saving or resetting the cluster in ${directory.root}`;
    throw new OrdinalError('ORD_DATA_DIR_IN_USE', message, { action: 'wait for it to finish' });
  }
  await removeTree(directory, path);
  mkdirSync(path, { mode: 0o700 });
  writeFileSync(userFile, JSON.stringify(thisProcess()));
  try {
    // Do not cache `createPodFileArchiver`, because the command that enters the user namespace
    // changes when the cluster stops.
    return await use({ path, files: () => createPodFileArchiver(directory) });
  } finally {
    await removeTree(directory, path);
  }
}

/** Deletes a directory, even if its files belong to the users of pods. */
export async function removeTree(directory: DataDirectory, path: string): Promise<void> {
  if (!existsSync(path)) return;
  try {
    rmSync(path, { recursive: true });
  } catch {
    await (await createPodFileArchiver(directory)).runner.run(['rm', '-rf', '--', path]);
    rmSync(path, { recursive: true, force: true });
  }
}
