// Handles data directories that were copied, moved or restored. Before a server uses such a
// directory, the recorded paths and processes are corrected or forgotten, which makes it a separate
// cluster.
import { existsSync, rmSync } from 'node:fs';
import { forgetCopiedProcesses } from '../directory/copied-process-records.ts';
import { dataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import { relocateRecords } from '../directory/moved-records.ts';
import { removeLoginService } from './at-login.ts';
import { migrateLastStart, readLastStart, rememberOptionsForCopy } from './last-options.ts';

/** Call this after acquiring the directory and before trusting any record in it. */
export function adaptMovedDirectory(directory: DataDirectory): void {
  const last = readLastStart(directory);
  const hasOtherProcesses = forgetCopiedProcesses(directory);
  const former = relocateRecords(directory);
  const isCopy =
    hasOtherProcesses || (former !== undefined && existsSync(dataDirectory(former).ownerFile));
  // A copy forgets the recorded contexts. They belong to the original cluster, so `down` in the
  // copy must not remove them from the user's kubeconfigs.
  if (!isCopy) {
    if (former !== undefined) removeLoginService(dataDirectory(former));
    migrateLastStart(directory, last);
    return;
  }
  rmSync(directory.contextsFile, { force: true });
  rememberOptionsForCopy(directory, last);
}
