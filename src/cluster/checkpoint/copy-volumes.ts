// Copies all volumes and snapshots of a cluster as they are at one moment.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { readDirectoryOrEmpty } from '../../core/base/read-or-empty.ts';
import type { DataDirectory } from '../host/directory/data-directory.ts';
import { commandRunner, runOrThrow } from '../node/runtime/command-runner.ts';
import { enterClusterNamespace } from '../node/runtime/sandbox/cluster-namespace.ts';
import { volumeCopier } from '../node/volume/volume-copies.ts';
import type { OwnedFiles } from './owned-files.ts';
import { sortVolumeFiles } from './plan/volume-files.ts';

/** Call it while the server is paused. */
export async function copyVolumes(
  directory: DataDirectory,
  target: string,
  files: OwnedFiles,
): Promise<void> {
  const { live, unchanging } = sortVolumeFiles(readDirectoryOrEmpty(directory.volumes));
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

/** A new XFS has a log of 64 MiB of zeros, which need not be stored or unpacked. */
export async function dropZeros(folder: string): Promise<void> {
  const { live } = sortVolumeFiles(readDirectoryOrEmpty(folder));
  const disks = readDirectoryOrEmpty(folder).filter((name) =>
    live.some((one) => name === `${one}.disk`),
  );
  // Where that is not supported, the checkpoint is only larger.
  for (const disk of disks)
    await commandRunner().run(['fallocate', '--dig-holes', join(folder, disk)]);
}
