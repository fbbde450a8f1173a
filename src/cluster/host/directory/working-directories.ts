// Records where a cluster's plain processes work if their container has no `workingDir`. In a
// cluster of an earlier release that stays the machine's `/`, because data may be there.
import { existsSync, writeFileSync } from 'node:fs';
import type { DataDirectory } from './data-directory.ts';

/** Call this before the cluster's first files are written. Later, it does nothing. */
export function markNewCluster({ store, pki, workingDirectoriesFile }: DataDirectory): void {
  if (existsSync(store) || existsSync(pki)) return;
  writeFileSync(workingDirectoriesFile, '', { flush: true });
}

export const worksInMachineRoot = ({ workingDirectoriesFile }: DataDirectory) =>
  !existsSync(workingDirectoriesFile);
