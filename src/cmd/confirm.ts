// Asks the user a question in the terminal.
import { createInterface } from 'node:readline';

/** Undefined without a terminal, so that scripts and Jobs are never asked. */
export function terminalConfirmation(signal?: AbortSignal) {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return undefined;
  return async (question: string): Promise<boolean> => {
    process.stderr.write(`${question} [y/N] `);
    // The terminal itself edits the line, so Ctrl-C stays a signal, which closes the interface.
    for await (const line of createInterface({ input: process.stdin, terminal: false, signal }))
      return /^y(es)?$/i.test(line.trim());
    return false;
  };
}
