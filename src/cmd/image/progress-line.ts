// How far something is: one line that is rewritten in a terminal, now and then a line elsewhere.
import { formatBytes } from '../../core/api/meta/byte-size.ts';

export interface ProgressLine {
  update(progress: { doneBytes: number; totalBytes: number }): void;
  /** Makes room for other lines. */
  end(): void;
}

export interface ProgressOutput {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

/** Faster nobody reads. */
const TERMINAL_MS = 100;
/** In a log. */
const LINES_MS = 10_000;
/** Of a terminal that does not say. */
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
