// Data directories are copied, moved and restored. A server that takes one first makes it a
// separate cluster: the paths and processes that it records are corrected or forgotten.
import { existsSync, rmSync } from 'node:fs';
import { endAtLogin } from './at-login.ts';
import { forgetCopiedTraces } from '../directory/copied-process-records.ts';
import { dataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import { keepLastStart, readLastStart, rememberForCopy } from './last-options.ts';
import { bringRecordsHere } from '../directory/moved-records.ts';

/** Call this after acquiring the directory and before trusting any record in it. */
export function settleDirectory(directory: DataDirectory): void {
  const last = readLastStart(directory);
  const hasOtherProcesses = forgetCopiedTraces(directory);
  const former = bringRecordsHere(directory);
  const isCopy =
    hasOtherProcesses || (former !== undefined && existsSync(dataDirectory(former).ownerFile));
  // The contexts in the user's kubeconfigs are the original's, which `down` here must not take out.
  if (!isCopy) {
    if (former !== undefined) endAtLogin(dataDirectory(former));
    keepLastStart(directory, last);
    return;
  }
  rmSync(directory.contextsFile, { force: true });
  rememberForCopy(directory, last);
}
