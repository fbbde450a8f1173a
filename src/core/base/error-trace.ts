// Formats an error for debugging, with its stack and its chain of causes. A message such as `fetch
// failed` does not show the cause.

/** The maximum number of causes to print, because a chain of causes may be circular. */
const CAUSES_MAX = 5;

/** The stack of an error and of what caused it, line by line. */
export function errorTrace(error: unknown, left = CAUSES_MAX): string {
  if (!(error instanceof Error)) return String(error);
  const own = error.stack ?? `${error.name}: ${error.message}`;
  // If several addresses were tried, show only the first error.
  const [first] = error instanceof AggregateError ? (error.errors as unknown[]) : [];
  const cause = error.cause ?? first;
  if (cause === undefined || left === 0) return own;
  return `${own}\ncaused by ${errorTrace(cause, left - 1)}`;
}
