// Locks a file with flock(2) for the lifetime of a process. The lock is visible in every container
// and PID namespace of the machine, and is released however the process ends. Node.js lacks this
// system call, so util-linux's `flock` program locks a descriptor that this process keeps open.
import { spawn } from 'node:child_process';
import { withToolPath } from '../../node/runtime/command-runner.ts';

/** `unknown`: `flock` is not installed, or the file system has no locks. */
export type LockResult = 'locked' | 'taken' | 'unknown';

/** The locked file's descriptor in the child process, after its standard streams. */
const LOCKED_DESCRIPTOR = 3;

/**
 * Tries to lock the open file behind `descriptor`, without waiting. The lock belongs to the open
 * file: programs that inherit the descriptor have it too, and the last one to close it releases it.
 */
export function lockDescriptor(descriptor: number): Promise<LockResult> {
  const child = spawn('flock', ['-n', `${LOCKED_DESCRIPTOR}`], {
    stdio: ['ignore', 'ignore', 'pipe', descriptor],
    env: withToolPath(process.env),
  });
  let complaint = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (complaint += text));
  return new Promise((resolve) => {
    child.once('error', () => resolve('unknown'));
    child.once('close', (code) => {
      const isTaken = code === 1 && complaint === '';
      resolve(code === 0 ? 'locked' : isTaken ? 'taken' : 'unknown');
    });
  });
}
