// The dashboard runs our commands as child processes. Over their IPC channel, it takes the place of
// the terminal: it answers their questions, and shows their progress.
import type { Reasons } from '../base/consent.ts';
import type { Concern } from '../base/pure/concern.ts';

export type CommandMessage =
  /** It is answered with a boolean. */
  | { readonly question: Reasons }
  /** The command has printed this note or warning. */
  | { readonly concern: Concern }
  /** The error with which the command ends, as it is printed. */
  | { readonly failure: string }
  /** Empty when the transfer has ended. */
  | { readonly progress: string }
  /** The arguments of the commands that undo a restore. */
  | { readonly undo: readonly (readonly string[])[] };

/** Other programs may have an IPC channel to us as well, and would never answer. */
export const DASHBOARD_VARIABLE = 'ORDINAL_RUN_BY_DASHBOARD';

export const isRunByDashboard = (): boolean =>
  process.send !== undefined && process.env[DASHBOARD_VARIABLE] === '1';

/** Does nothing without a dashboard. A dashboard that has ended does not stop the command. */
export function tellDashboard(message: CommandMessage): void {
  if (isRunByDashboard() && process.connected) process.send?.(message, () => {});
}

/** True only if the user of the dashboard has confirmed each part of the question. */
export function askDashboard(question: Reasons): Promise<boolean> {
  if (!isRunByDashboard() || !process.connected) return Promise.resolve(false);
  return new Promise((resolve) => {
    process.once('message', (answer) => resolve(answer === true));
    process.once('disconnect', () => resolve(false));
    tellDashboard({ question });
  });
}
