// A problem that does not stop an operation.

import type { Concern } from './concern.ts';

/** The texts are for a reader. The concern has the same as data, for the dashboard. */
export type Warning = readonly [message: string, remedy?: string | undefined, concern?: Concern];

/** A function that passes a warning on must pass on all its parts. */
export type Warn = (...warning: Warning) => void;

/** The warning as one line, for a log, a pipe or a program. A capital begins a new sentence. */
export const warningLine = (...[message, remedy]: Warning): string =>
  remedy ? `${message}${/^[A-Z]/.test(remedy) ? '.' : ';'} ${remedy}` : message;

/** The same for a concern. */
export const concernText = ({ message, remedy }: Pick<Concern, 'message' | 'remedy'>): string =>
  warningLine(message, remedy);

/** The same for a list in which warnings stand among notes. */
export const markedText = (concern: Concern) =>
  `${concern.severity === 'note' ? '' : 'warning: '}${concernText(concern)}`;

/** The arguments of `warn` for a warning that a dry run of the dashboard may show. */
export const warningOf = (rule: string, message: string, remedy?: string): Warning => [
  `warning: ${message}`,
  remedy,
  { rule, severity: 'warning', message, remedy },
];

/** Passes each warning on only once, even if a step is repeated. */
export function withoutRepeats(warn: Warn): Warn {
  const said = new Set<string>();
  return (message, ...rest) => {
    if (!said.has(message)) warn(message, ...rest);
    said.add(message);
  };
}
