// A data directory records the processes that use it. In a copy of the directory, the recorded
// processes belong to the original cluster. This module detects that from their open files and
// mounts, and invalidates the records as a reboot would.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readDirectoryOrEmpty, readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { isAlive, isSameFile, readIdentity } from '../../node/runtime/process-identity.ts';
import { isOwnNamespace } from '../../node/runtime/sandbox/cluster-namespace.ts';
import type { DataDirectory } from './data-directory.ts';
import { servesOtherDirectory, readServerRecord, removeServerRecord } from './server-record.ts';

/** Replaces the boot ID in a process record, so that the record matches no process. */
const NO_BOOT = 'copied';

/**
 * Forgets the processes of the cluster that this directory was copied from. Returns false if it is
 * not a copy.
 */
export function forgetCopiedProcesses(directory: DataDirectory): boolean {
  if (!hasCopiedTraces(directory)) return false;
  for (const path of identityFiles(directory)) {
    const [, stat] = /^\S+ (.*)$/s.exec(readTextOrEmpty(path)) ?? [];
    if (stat !== undefined) writeFileSync(path, `${NO_BOOT} ${stat}`);
  }
  for (const name of readDirectoryOrEmpty(directory.store)) {
    if (name.startsWith('lock.')) rmSync(join(directory.store, name), { force: true });
  }
  removeServerRecord(directory);
  return true;
}

/** Checking one process is enough, because all records were copied together. */
function hasCopiedTraces(directory: DataDirectory): boolean {
  const record = readServerRecord(directory)?.record;
  if (record && servesOtherDirectory(directory, record)) return true;
  const isOwn = isOwnNamespace(directory.runtime);
  if (isOwn !== undefined) return !isOwn;
  // Pods that are plain processes have no cluster namespace, so their shims are checked instead. A
  // shim's working directory is its container's folder, which shows the data directory that it
  // belongs to.
  const containers = runtimeRecordDirectories(directory, 'c').filter((path) =>
    isAlive(readIdentity(join(path, 'shim'))),
  );
  const isHome = containers.map((path) => {
    return isSameFile(`/proc/${readIdentity(join(path, 'shim'))?.pid}/cwd`, path);
  });
  return isHome.includes(false);
}

function identityFiles(directory: DataDirectory): string[] {
  const ofCluster = readDirectoryOrEmpty(directory.runtime)
    .filter((name) => /^(holder|network-(process|retired)\.\d+)$/.test(name))
    .map((name) => join(directory.runtime, name));
  const ofContainers = runtimeRecordDirectories(directory, 'c').flatMap((path) => [
    join(path, 'shim'),
    join(path, 'init'),
  ]);
  return [
    ...ofCluster,
    ...ofContainers,
    ...runtimeRecordDirectories(directory, 'p').map((path) => join(path, 'pause')),
  ];
}

/** Directories of all pods (`p`) or containers (`c`), in the layout of node/runtime/records.ts. */
export function runtimeRecordDirectories({ runtime }: DataDirectory, kind: 'c' | 'p'): string[] {
  return readDirectoryOrEmpty(runtime)
    .filter((name) => /^ordinal-\d+$/.test(name))
    .flatMap((node) => {
      const parent = join(runtime, node, kind);
      return readDirectoryOrEmpty(parent).map((id) => join(parent, id));
    });
}
