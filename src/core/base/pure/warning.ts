// A problem that does not stop an operation.

import { asWarning, concernText, type Concern } from './concern.ts';

/** The texts are for a reader. The concern has the same as data, for the dashboard. */
export type Warning = readonly [message: string, remedy?: string | undefined, concern?: Concern];

/** A function that passes a warning on must pass on all its parts. */
export type Warn = (...warning: Warning) => void;

/** The warning as one line, for a log, a pipe or a program. */
export const warningLine = (...[message, remedy]: Warning): string =>
  concernText({ message, remedy });

/** The arguments of `warn` for a warning that a dry run of the dashboard may show. */
export const warningOf = (rule: string, message: string, remedy?: string): Warning => [
  `warning: ${message}`,
  remedy,
  asWarning(rule, message, { remedy }),
];

/** Passes each warning on only once, even if a step is repeated. */
export function withoutRepeats(warn: Warn): Warn {
  const said = new Set<string>();
  return (message, ...rest) => {
    if (!said.has(message)) warn(message, ...rest);
    said.add(message);
  };
}
