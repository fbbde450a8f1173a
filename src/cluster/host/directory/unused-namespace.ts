// The cluster namespace outlives the server for its pods. When nobody else is in it, the process
// that holds it would sleep for ever.
import { readlinkSync } from 'node:fs';
import { allPids } from '../../node/runtime/process-identity.ts';
import {
  clusterNamespaceHolder,
  removeClusterNamespace,
} from '../../node/runtime/sandbox/cluster-namespace.ts';

/** Ends the namespace unless something runs in it. */
export function removeUnusedNamespace(stateDir: string): void {
  const holder = clusterNamespaceHolder(stateDir);
  if (!holder) return;
  const own = mountNamespace(holder.pid);
  const isUsed = allPids().some((pid) => pid !== holder.pid && mountNamespace(pid) === own);
  if (!isUsed) removeClusterNamespace(stateDir);
}

function mountNamespace(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/mnt`);
  } catch {
    return undefined; // it ended, or is somebody else's
  }
}
