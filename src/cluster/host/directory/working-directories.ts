// Records where a cluster's host programs work if their container has no `workingDir`. In a cluster
// of an earlier release that stays `/`, because data may be at a path relative to it.
import { existsSync, writeFileSync } from 'node:fs';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import type { DataDirectory } from './data-directory.ts';

/** The record covers plain processes if it exists, and sandboxes too if it has this line. */
const WITH_SANDBOXES = 'format 2\n';

/** Call this before the cluster's first files are written. Later, it does nothing. */
export function markNewCluster(directory: DataDirectory): void {
  if (existsSync(directory.store) || existsSync(directory.pki)) return;
  recordFallbackDirectory(directory, true);
}

export const worksInMachineRoot = ({ workingDirectoriesFile }: DataDirectory) =>
  !existsSync(workingDirectoriesFile);

export const fallbackWorksInPvc = ({ workingDirectoriesFile }: DataDirectory) =>
  readTextOrEmpty(workingDirectoriesFile) === WITH_SANDBOXES;

/** The choice belongs to the data, so it also comes with a checkpoint. */
export function recordFallbackDirectory(directory: DataDirectory, worksInPvc: boolean): void {
  if (worksInPvc === fallbackWorksInPvc(directory)) return;
  const text = worksInPvc ? WITH_SANDBOXES : '';
  writeFileSync(directory.workingDirectoriesFile, text, { flush: true });
}
