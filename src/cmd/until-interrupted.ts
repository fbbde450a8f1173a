// Ctrl-C, SIGTERM and SIGHUP let a command clean up. A second Ctrl-C or SIGTERM ends it at once.
import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { OrdinalError } from '../core/base/errors.ts';
import { type Warn } from '../core/base/pure/warning.ts';
import { tellDashboard } from '../core/shell/dashboard-channel.ts';
import { printMessage } from '../core/shell/terminal-message.ts';
import { chosenWriter } from './chosen-cluster.ts';

let isWatched = false;

export function untilInterrupted(): AbortSignal {
  const controller = new AbortController();
  const action = 'its work is incomplete; run the same command again';
  const interrupt = () =>
    controller.abort(new OrdinalError('ORD_INTERRUPTED', 'interrupted', { action }));
  // A second SIGHUP does not end the process, because both the shell and the kernel may send one
  // when a terminal is closed.
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt).on('SIGHUP', interrupt);
  const terminals = [0, 1, 2].filter(isatty);
  // At its exit, Node.js 20 crashes if it cannot restore the modes of a terminal that is gone.
  if (!isWatched)
    process.once('exit', () => {
      for (const descriptor of terminals) if (!isatty(descriptor)) closeSync(descriptor);
    });
  isWatched = true;
  return controller.signal;
}

/** Prints a warning, and lets the command continue. */
export const warn: Warn = (message, remedy, given) => {
  const concern = given ?? { rule: 'notice', severity: 'note', message, remedy };
  const write = chosenWriter();
  printMessage(`ordinal: ${write.message(message)}`, remedy && write.remedy(remedy));
  const written = {
    message: write.message(concern.message),
    remedy: concern.remedy && write.remedy(concern.remedy),
  };
  tellDashboard({ concern: { ...concern, ...written } });
};
