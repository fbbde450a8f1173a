// The cluster namespace outlives the server so that pods keep running. Once it is empty, its holder
// process must be stopped, or it would sleep forever.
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
    return undefined; // the process exited or belongs to another user
  }
}
