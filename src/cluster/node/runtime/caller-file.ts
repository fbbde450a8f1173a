// Puts the program of calls/machine-code.ts where it can be executed.
import { accessSync, constants, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { callerProgram } from './calls/machine-code.ts';

/**
 * Path of the program below `dir`. Another one is replaced: a file that is executed can't be
 * changed. The same one stays, for pods must end on a full disk, too.
 */
export function installCaller(dir: string): string {
  mkdirSync(dir, { recursive: true, mode: 0o711 });
  const path = join(dir, 'caller');
  const program = callerProgram();
  if (canExecute(path) && readFileSync(path).equals(program)) return path;
  writeFileSync(`${path}.new`, program, { mode: 0o755 });
  renameSync(`${path}.new`, path);
  return path;
}

/** False on a file system that is mounted without the right to execute. */
export function canExecute(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
