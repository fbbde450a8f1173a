// Ctrl-C and SIGTERM let a command put away what it has begun; a second one ends it at once.
import { OrdinalError } from '../core/base/errors.ts';

export function untilInterrupted(): AbortSignal {
  const controller = new AbortController();
  const action = 'its work is incomplete; run the same command again';
  for (const name of ['SIGINT', 'SIGTERM'] as const) {
    process.once(name, () => {
      controller.abort(new OrdinalError('ORD_INTERRUPTED', 'interrupted', { action }));
    });
  }
  return controller.signal;
}

/** Prints a warning, and lets the command continue. */
export const warn = (message: string): void => void process.stderr.write(`ordinal: ${message}\n`);
