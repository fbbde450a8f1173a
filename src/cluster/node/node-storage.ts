// Measures the disk usage of a node and its pods.
import { statfs } from 'node:fs/promises';
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import type { StorageUsage } from '../../core/base/node-connection.ts';
import { memorySpace } from './node-facts.ts';
import { storageUse, type StorageUseOptions } from './storage-use.ts';

/** Measures the disk that holds `directory`. */
export async function measureNodeStorage(
  options: StorageUseOptions,
  directory: string,
  pods: readonly Pod[],
): Promise<StorageUsage> {
  const { bsize, blocks, bavail, files: inodes, ffree: inodesFree } = await statfs(directory);
  const measured = await storageUse(options, pods);
  return {
    disk: { capacityBytes: blocks * bsize, availableBytes: bavail * bsize, inodes, inodesFree },
    memoryAvailableBytes: (await memorySpace()).freeBytes,
    pods: measured.map(({ pod, emptyDirs, containers, logs }) => ({
      namespace: namespaceOf(pod),
      name: nameOf(pod),
      containers: Array.from(containers, ([name, bytes]) => {
        const logBytes = logs.get(name) ?? 0;
        return { name, filesBytes: bytes - logBytes, logBytes };
      }),
      emptyDirs: Array.from(emptyDirs, ([name, usedBytes]) => ({ name, usedBytes })),
    })),
  };
}
