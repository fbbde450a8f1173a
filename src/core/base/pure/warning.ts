// A problem that does not stop an operation.

export type Warning = readonly [message: string, remedy?: string | undefined];

/** A function that passes a warning on must pass on its remedy too. */
export type Warn = (...warning: Warning) => void;

/** The warning as one line, for a log, a pipe or a program. A capital begins a new sentence. */
export const warningLine = (message: string, remedy?: string): string =>
  remedy ? `${message}${/^[A-Z]/.test(remedy) ? '.' : ';'} ${remedy}` : message;

/** Passes each warning on only once, even if a step is repeated. */
export function withoutRepeats(warn: Warn): Warn {
  const said = new Set<string>();
  return (message, remedy) => {
    if (!said.has(message)) warn(message, remedy);
    said.add(message);
  };
}
