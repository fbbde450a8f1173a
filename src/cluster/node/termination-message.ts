// The message a container leaves behind: from its file, or from the end of its log if it failed.
import { open, readFile } from 'node:fs/promises';
import type { Container } from '../../core/api/generated/types.ts';
import { LogLines } from './logs/log-lines.ts';

/** Upstream's limits. */
const MESSAGE_BYTES_MAX = 4096;
const LOG_BYTES_MAX = 2048;
const LOG_LINES_MAX = 80;

export interface TerminationMessageInput {
  readonly container: Container | undefined;
  readonly file: string;
  readonly logPath: string;
  readonly exitCode: number;
}

/** Whole lines from the end of a file. */
async function tail(path: string, bytes: number): Promise<Buffer> {
  const file = await open(path, 'r');
  try {
    const { size } = await file.stat();
    const length = Math.min(size, bytes);
    const buffer = Buffer.alloc(length);
    await file.read(buffer, 0, length, size - length);
    return length < size ? buffer.subarray(buffer.indexOf('\n') + 1) : buffer;
  } finally {
    await file.close();
  }
}

/** The message; the empty string if there is none. */
export async function terminationMessage(input: TerminationMessageInput): Promise<string> {
  const { container, file, logPath, exitCode } = input;
  const content = await readFile(file).catch(() => Buffer.alloc(0));
  if (content.length > 0) return content.subarray(0, MESSAGE_BYTES_MAX).toString();
  if (container?.terminationMessagePolicy !== 'FallbackToLogsOnError' || exitCode === 0) return '';
  // Reads twice the limit, because each log line has a CRI prefix in addition to its text.
  const text = await tail(logPath, 2 * LOG_BYTES_MAX).catch(() => Buffer.alloc(0));
  const plain = new LogLines({ timestamps: false, sinceMs: undefined }).push(text).toString();
  const lines = plain.split(/(?<=\n)/).slice(-LOG_LINES_MAX);
  return Buffer.from(lines.join('')).subarray(-LOG_BYTES_MAX).toString();
}
