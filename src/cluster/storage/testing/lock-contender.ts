// For tests: a process that competes for a directory lock. directory-lock.test.ts runs it as
// `lock-contender DIRECTORY`. On `go` it tries once, prints 1 or 0, and keeps running. On `repeat`
// it takes the lock many times, fails if another process holds the lock at the same time, and
// prints how often it got the lock.
import { once } from 'node:events';
import { closeSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { lockDirectory, type DirectoryLock } from '../directory-lock.ts';

const ATTEMPTS = 400;

function tryLock(directory: string): DirectoryLock | undefined {
  try {
    return lockDirectory(directory);
  } catch (error) {
    if (systemErrorCode(error) === 'ORD_STORE_LOCKED') return undefined;
    throw error;
  }
}

/**
 * Creates and removes a file that must not exist yet. Throws if two processes do so at the same
 * time.
 */
function useAlone(directory: string): void {
  const path = join(directory, 'in-use');
  closeSync(openSync(path, 'wx'));
  rmSync(path);
}

function repeat(directory: string): number {
  let count = 0;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const lock = tryLock(directory);
    if (!lock) continue;
    useAlone(directory);
    lock.release();
    count += 1;
  }
  return count;
}

const directory = process.argv[2] ?? '';
const [order] = (await once(process.stdin, 'data')) as [Buffer];
if (order.toString() === 'repeat\n') {
  writeSync(1, `${repeat(directory)}\n`);
  process.stdin.destroy();
} else {
  writeSync(1, tryLock(directory) ? '1\n' : '0\n');
}
