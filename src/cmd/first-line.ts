// Prints the first line of a long-running command, so that users see that it has started, even in a
// pipe or a CI log.
import { terminalLine } from '../core/base/terminal-text.ts';

/** Writes to standard error, because scripts parse the result on standard output. */
export function printStartMessage(activity: string): void {
  process.stderr.write(`${terminalLine(activity)}\n`);
}
