// Measures the ephemeral storage that pods use.
import { join } from 'node:path';
import type { Pod } from '../../core/api/generated/types.ts';
import { uidOf } from '../../core/api/meta/object.ts';
import type { StorageUse } from './plan/storage-limits.ts';
import type { PodDirectories } from './pod-directories.ts';
import type { CommandRunner } from './runtime/command-runner.ts';
import type { ContainerRuntime, ContainerStatus } from './runtime/runtime.ts';

export interface StorageUseOptions {
  readonly runtime: Pick<ContainerRuntime, 'listContainers' | 'listPodSandboxes' | 'ownFiles'>;
  readonly directories: PodDirectories;
  readonly runner: Pick<CommandRunner, 'run'>;
}

export interface MeasuredStorage extends StorageUse {
  readonly pod: Pod;
  /** The size of the logs by container name. It is also included in `containers`. */
  readonly logs: ReadonlyMap<string, number>;
}

export function runningContainers(
  { runtime }: Pick<StorageUseOptions, 'runtime'>,
  pod: Pod,
): ContainerStatus[] {
  return runtime.listContainers(uidOf(pod)).filter(({ state }) => state === 'running');
}

/** Walks whole directories, with one `du` for all pods. */
export async function storageUse(
  options: StorageUseOptions,
  pods: readonly Pod[],
): Promise<MeasuredStorage[]> {
  const places = pods.map((pod) => placesOf(options, pod));
  const paths = places.flatMap(({ emptyDirs, files, logs }) =>
    [emptyDirs, files, logs].flatMap((part) => [...part.values()]),
  );
  const sizes = await sizesOf(options.runner, paths);
  const measured = (part: ReadonlyMap<string, string>) =>
    new Map(Array.from(part, ([name, path]) => [name, sizes.get(path) ?? 0]));
  return places.map(({ pod, emptyDirs, files, logs: logPaths }) => {
    const logs = measured(logPaths);
    const containers = new Map(
      Array.from(measured(files), ([name, bytes]) => [name, bytes + (logs.get(name) ?? 0)]),
    );
    return { pod, emptyDirs: measured(emptyDirs), containers, logs };
  });
}

function placesOf(options: StorageUseOptions, pod: Pod) {
  const { runtime, directories } = options;
  // Memory-backed emptyDirs cannot exceed their limit.
  const onDisk = (pod.spec?.volumes ?? []).filter(
    ({ emptyDir }) => emptyDir !== undefined && emptyDir.medium !== 'Memory',
  );
  const volumes = join(directories.pod(uidOf(pod)), 'volumes');
  const containers = runningContainers(options, pod);
  return {
    pod,
    emptyDirs: new Map(onDisk.map(({ name }) => [name, join(volumes, name)])),
    files: new Map(containers.map(({ id, name }) => [name, runtime.ownFiles(id)])),
    logs: new Map(containers.map(({ name, logPath }) => [name, logPath])),
  };
}

/** Ignores `du` errors about files that are removed during the walk. */
async function sizesOf(
  runner: Pick<CommandRunner, 'run'>,
  paths: readonly string[],
): Promise<ReadonlyMap<string, number>> {
  if (paths.length === 0) return new Map();
  const { stdout } = await runner.run(['du', '-skx', ...paths]);
  const lines = stdout.split('\n').map((line) => line.split('\t'));
  return new Map(lines.map(([size = '', path = '']) => [path, Number(size) * 1024]));
}
