// Puts the program of calls/machine-code.ts where it can be executed.
import { accessSync, constants, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { syscallRunnerProgram } from './calls/machine-code.ts';

/**
 * Installs the program in `dir` and returns its path. A different version is replaced by a rename,
 * because a running executable cannot be written. An identical file is not rewritten, so that pods
 * can still terminate when the disk is full.
 */
export function installSyscallRunner(dir: string): string {
  mkdirSync(dir, { recursive: true, mode: 0o711 });
  const path = join(dir, 'caller');
  const program = syscallRunnerProgram();
  if (canExecute(path) && readFileSync(path).equals(program)) return path;
  writeFileSync(`${path}.new`, program, { mode: 0o755 });
  renameSync(`${path}.new`, path);
  return path;
}

/** False on a `noexec` mount. */
export function canExecute(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
