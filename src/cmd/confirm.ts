// Asks the user a question, in the terminal or in the dashboard.
import { createInterface } from 'node:readline';
import type { Confirm } from '../core/base/consent.ts';
import { askDashboard, isRunByDashboard } from '../core/shell/dashboard-channel.ts';

/** Undefined in a script or a Job, which is never asked. */
export function userConfirmation(signal?: AbortSignal): Confirm | undefined {
  return isRunByDashboard() ? (_, reasons) => askDashboard(reasons) : terminalConfirmation(signal);
}

/** Undefined without a terminal, as when standard input is a pipe with manifests. */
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
