// Selects the lines of a member's log that a failure shows as evidence.
import { stopRefusalIn } from '../../catalog/plan/log-signs.ts';

const LAST_LINES = 4;
const ERROR_LINES = 4;
/** Matches an error level in a log line, as a word or as etcd's single letter. */
const ERROR = /\b(error|fatal|panic|exception)\b| [EC] \| /i;
/** A level in a log of JSON objects. MongoDB has single letters. */
const ERROR_LEVEL = /^(error|fatal|panic|E|F)$/i;
/**
 * Matches log lines about connections, which are noise. MongoDB and some HTTP servers log every
 * connection, including those of the check.
 */
const CONNECTION = /"s":"I", +"c":"(NETWORK|ACCESS|CONNPOOL|-)"|\/ordinal-check-probe/;

interface Line {
  readonly text: string;
  readonly isError: boolean;
}

/**
 * An entry in a JSON log, with the fields that MongoDB, etcd and most Go programs use.
 * CloudNativePG puts PostgreSQL's fields in `record`.
 */
interface Entry {
  readonly ts?: unknown;
  readonly t?: { readonly $date?: unknown };
  readonly level?: unknown;
  readonly s?: unknown;
  readonly msg?: unknown;
  readonly error?: unknown;
  readonly err?: unknown;
  readonly attr?: unknown;
  readonly record?: { readonly error_severity?: unknown; readonly message?: unknown };
}

function entryOf(text: string): Entry | undefined {
  try {
    return text.startsWith('{') ? (JSON.parse(text) as Entry) : undefined;
  } catch {
    return undefined;
  }
}

/** Reduces a line of JSON to its message, because long lines are cut off in the report. */
function lineOf(text: string): Line {
  const entry = entryOf(text);
  const message = entry?.record?.message ?? entry?.msg;
  if (!entry || typeof message !== 'string') return { text, isError: ERROR.test(text) };
  const level = entry.record?.error_severity ?? entry.level ?? entry.s;
  const parts = [entry.ts ?? entry.t?.$date, level, message, entry.error ?? entry.err ?? entry.attr]
    .filter((part) => part !== undefined)
    .map((part) => (typeof part === 'string' ? part : JSON.stringify(part)));
  return { text: parts.join(' '), isError: typeof level === 'string' && ERROR_LEVEL.test(level) };
}

export const PERMISSION_ERROR_PATTERN =
  /permission denied|EACCES|operation not permitted|wrong ownership|AccessDenied|readonly database/i;

const linesOf = (log: string) =>
  log
    .split('\n')
    .filter((text) => text !== '' && !CONNECTION.test(text))
    .map(lineOf);

function lastDistinct(errors: readonly Line[]): string[] {
  // Repetitions of one error differ only in their times and numbers.
  const distinct = new Map(errors.map(({ text }) => [text.replaceAll(/\d+/g, ''), text]));
  return [...distinct.values()].slice(-ERROR_LINES);
}

/**
 * Returns the last lines of the log, preceded by the last errors before them. A server logs a lot
 * while it shuts down, so the errors may be further up.
 */
export function logEvidence(log: string): string[] {
  const lines = linesOf(log);
  const errors = lines
    .slice(0, -LAST_LINES)
    .filter(({ isError, text }) => isError || stopRefusalIn([text]));
  return [...lastDistinct(errors), ...lines.slice(-LAST_LINES).map(({ text }) => text)];
}

export const loggedErrors = (log: string): string[] =>
  lastDistinct(
    linesOf(log).filter(({ isError, text }) => isError || PERMISSION_ERROR_PATTERN.test(text)),
  );
