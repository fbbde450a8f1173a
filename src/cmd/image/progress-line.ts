// Shows progress: one line that is redrawn in a terminal, or occasional lines in a log.
import { formatBytes } from '../../core/api/meta/byte-size.ts';

export interface ProgressLine {
  update(progress: { doneBytes: number; totalBytes: number }): void;
  /** Ends the progress line, so that other output can follow. */
  end(): void;
}

export interface ProgressOutput {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

/** The redraw interval in a terminal. */
const TERMINAL_MS = 100;
/** The interval between lines in a log. */
const LINES_MS = 10_000;
/** The width of a terminal that reports none. */
const COLUMNS = 80;
const TO_LINE_START = '\r\u001B[K';

export function createProgressLine(
  what: string,
  { output, nowMs }: { output: ProgressOutput; nowMs: () => number },
): ProgressLine {
  const isTerminal = output.isTTY === true;
  const periodMs = isTerminal ? TERMINAL_MS : LINES_MS;
  let toldMs = isTerminal ? -Infinity : nowMs();
  let last = '';
  const tell = (text: string) => {
    if (text === last) return;
    last = text;
    // A longer line would wrap, and could not be rewritten.
    const line = text.slice(0, (output.columns ?? COLUMNS) - 1);
    output.write(isTerminal ? `${TO_LINE_START}${line}` : `${text}\n`);
  };
  tell(`${what}: contacting the registry`);
  return {
    update({ doneBytes, totalBytes }) {
      const isWhole = doneBytes >= totalBytes;
      if (!isWhole && nowMs() - toldMs < periodMs) return;
      toldMs = nowMs();
      const part = `${formatBytes(doneBytes)} of ${formatBytes(totalBytes)}`;
      if (!isWhole) tell(`${what}: ${part}`);
      else if (isTerminal) tell(`${what}: ${part}, unpacking`);
    },
    end() {
      if (isTerminal) output.write(TO_LINE_START);
    },
  };
}
