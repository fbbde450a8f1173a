// Picks the line of a crashed container's log that names the cause. Pure.

/**
 * Matches log lines below the error level. They are skipped, because a program logs such lines
 * while it shuts down, and they may mention an error.
 */
const ROUTINE = /^(TRACE|DEBUG|INFO|WARN)\b|"s":"[DIW]\d?"/;
/** The error text has to fit into a condition and an event. */
const COMPLAINT_LENGTH_MAX = 600;

/** Finds the error in a log. Indented lines are skipped as stack frames. */
export function errorLineIn(log = ''): string | undefined {
  const lines = log.split('\n').filter((line) => /^\S/.test(line));
  const complaints = lines.filter((line) => /exception|error|invalid|fatal/i.test(line));
  const serious = complaints.filter((line) => !ROUTINE.test(line));
  const cause = serious.findLast((line) => /\w(Exception|Error)\b.*: /.test(line));
  return (cause ?? serious.at(-1) ?? lines.at(-1))?.slice(0, COMPLAINT_LENGTH_MAX);
}
