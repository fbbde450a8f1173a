// Shows on standard error what `ordinal check` is doing.
import { terminalLine } from '../../core/base/terminal-text.ts';
import type { ScenarioResult } from '../../tools/check/plan/report.ts';

const CLEAR_LINE = '\r\u001b[K';
/**
 * Without a terminal, a step is logged only after this long, when it could be mistaken for a hang.
 */
const SLOW_STEP_MS = 20_000;

let reminder: NodeJS.Timeout | undefined;
let hasBegun = false;

/** An empty text clears the line. */
export function showProgress(text: string): void {
  const { stderr } = process;
  const line = terminalLine(text);
  clearInterval(reminder);
  // The line is cut to the terminal's width, because a line that wraps could not be cleared.
  if (stderr.isTTY) stderr.write(CLEAR_LINE + line.slice(0, (stderr.columns || 80) - 1));
  else if (line && !hasBegun) stderr.write(`${line}\n`);
  else if (line)
    reminder = setInterval(() => stderr.write(`${line} (still running)\n`), SLOW_STEP_MS);
  hasBegun ||= line !== '';
}

/** Shows what the check is waiting for. This is called rarely, so a CI log gets every line. */
export function showWait(text: string): void {
  if (process.stderr.isTTY) return showProgress(text);
  reminder?.refresh();
  process.stderr.write(`${terminalLine(text)}\n`);
}

/** Prints the cause of a failure, so that it is known even if the check is interrupted later. */
export function showResult({ name, result, seconds, failures }: ScenarioResult): void {
  const causes = failures.map(({ message }) => ` ${message}`).join('');
  showMilestone(`${name}: ${result} (${seconds}s)${causes}`);
}

/** Prints a line that is not overwritten. */
export function showMilestone(text: string): void {
  showProgress('');
  process.stderr.write(`${terminalLine(text)}\n`);
}
