// A disk that is full fails whatever happens to write just then, be it in a timer where nobody
// could catch it. That must not end the server: there is room again sooner or later.
import { isDiskFull } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';

/** From now on an uncaught error of a full disk is logged; any other ends the process as ever. */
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
