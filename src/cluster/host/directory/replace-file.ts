// Replaces files with retries, because Windows refuses to replace a file while another program,
// such as `status`, kubectl or a virus scanner, reads it.
import { renameSync } from 'node:fs';
import { systemErrorCode } from '../../../core/base/errors.ts';

const TRIES = process.platform === 'win32' ? 100 : 1;
const PAUSE_MS = 20;

/** Like `renameSync`, but retries while the target is being read. */
export function replaceFile(staging: string, path: string): void {
  for (let tries = 1; ; tries++) {
    try {
      return renameSync(staging, path);
    } catch (error) {
      const isRead = ['EPERM', 'EACCES', 'EBUSY'].includes(systemErrorCode(error) ?? '');
      if (!isRead || tries >= TRIES) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS);
    }
  }
}
