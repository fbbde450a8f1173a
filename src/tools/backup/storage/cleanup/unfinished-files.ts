// Removes the unfinished files of a killed command, through a shell that outlives it.
import { spawn } from 'node:child_process';

/**
 * The cleanup script. It waits for EOF on standard input, which arrives however the command ends,
 * and then deletes the path.
 */
const SCRIPT = `trap '' HUP INT TERM
cat >/dev/null
rm -rf -- "$1"`;

/** Removes `path` when this process ends, or when the returned function is called. */
export function removeOnExit(path: string): () => void {
  const child = spawn('sh', ['-c', SCRIPT, 'ordinal', path], {
    cwd: '/',
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  child.on('error', () => {}); // without a shell there is nobody who removes it
  child.unref();
  return () => void child.stdin.destroy();
}
