// The line with which a long command shows that it has started, also in a pipe or a CI log.
import { terminalLine } from '../core/base/terminal-text.ts';

/** Writes to standard error, because scripts parse the result on standard output. */
export function printFirstLine(activity: string): void {
  process.stderr.write(`${terminalLine(activity)}\n`);
}
