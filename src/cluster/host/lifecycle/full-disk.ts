// Keeps the server alive on a full disk, since space may be freed later. Any write can then fail,
// even in a timer where no caller catches the error.
import { isDiskFull } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';

/** Logs uncaught disk-full errors. Any other uncaught error still ends the process. */
export function surviveFullDisk(logger: Logger): void {
  process.on('uncaughtException', (error) => {
    if (isDiskFull(error)) {
      logger.error('a write failed because the disk is full', { error: error.message });
      return;
    }
    process.stderr.write(`${error.stack ?? String(error)}\n`);
    process.exit(1);
  });
}
