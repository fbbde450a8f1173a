// Shuts down a server that lost its data directory. If the new owner runs elsewhere, pods left
// running here would share their volumes with the new owner's pods.
import { readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from '../../../core/base/logger.ts';
import {
  allPids,
  descendantPids,
  isAlive,
  isSameFile,
  readIdentity,
  sendSignal,
} from '../../node/runtime/process-identity.ts';
import { DEV_MOUNT, deviceTemplate } from '../../node/runtime/sandbox/cluster-namespace.ts';
import { IS_LINUX, machineName } from '../process/known-process.ts';
import type { DataDirectory } from './data-directory.ts';
import { pidNamespace, type OwnerRecord } from './owner-record.ts';

export interface LostOwnershipOptions {
  readonly directory: DataDirectory;
  /** Whether this process was started in the cluster namespace, which only this cluster uses. */
  readonly inNamespace: boolean;
  readonly logger: Logger;
}

/**
 * Exits this process immediately. Its pods are killed too, unless the directory's new owner can
 * adopt them. Nothing is written to the directory.
 */
export function exitAfterLostOwnership(
  successor: OwnerRecord | undefined,
  { directory, inNamespace, logger }: LostOwnershipOptions,
): never {
  const { host, process: other, pidNamespace: space } = successor ?? {};
  const isNear = other?.bootId === machineName() && space === pidNamespace();
  logger.error('this server no longer owns the data directory and is exiting', {
    directory: directory.root,
    ...(other ? { host, pid: other.pid } : { reason: 'it was removed' }),
  });
  const own = inNamespace ? neighbours() : [];
  if (inNamespace && isReplaced(directory)) killAll(own);
  else if (!isNear && IS_LINUX) killAll([...own, ...shims(directory.runtime)]);
  process.exit(1);
}

/**
 * Whether the data directory was replaced, for example by an older copy. Its records then name
 * other pods, so no server would manage the pods that are running.
 */
function isReplaced({ runtime }: DataDirectory): boolean {
  return isSameFile(DEV_MOUNT, deviceTemplate(runtime)) === false;
}

function killAll(roots: readonly number[]): void {
  const pids = new Set(roots.flatMap((pid) => [pid, ...descendantPids(pid)]));
  pids.delete(process.pid);
  for (const pid of pids) sendSignal(pid, 'SIGKILL');
}

/** The processes in this process's mount namespace. */
function neighbours(): number[] {
  const mountNamespace = (pid: number | 'self') => {
    try {
      return readlinkSync(`/proc/${pid}/ns/mnt`);
    } catch {
      return undefined;
    }
  };
  const own = mountNamespace('self');
  return own === undefined ? [] : allPids().filter((pid) => mountNamespace(pid) === own);
}

/** The PIDs of the container shims, read from their identity files (node/runtime/shim.ts). */
function shims(runtime: string): number[] {
  const list = (path: string) => {
    try {
      return readdirSync(path);
    } catch {
      return [];
    }
  };
  const containers = list(runtime).flatMap((node) =>
    list(join(runtime, node, 'c')).map((id) => join(runtime, node, 'c', id)),
  );
  const identities = containers.flatMap((path) => [
    readIdentity(join(path, 'shim')),
    readIdentity(join(path, 'init')),
  ]);
  return identities.flatMap((identity) => (identity && isAlive(identity) ? [identity.pid] : []));
}
