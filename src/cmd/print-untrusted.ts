// Prints text that comes from a backup.
import { columnsOf, wrapText } from '../core/base/wrap-text.ts';
import { fittedTable } from './fitted-table.ts';

/**
 * Prints text with control characters replaced, because a backup may come from anywhere and must
 * not control the terminal.
 */
export const printUntrusted = (text: string): void =>
  void process.stdout.write(text.replaceAll(/[^\P{Cc}\n\t]/gu, '?'));

const BATCH_LENGTH = 64 * 1024;

/**
 * Prints many short texts in few writes, each of which is a system call. A batch is printed when it
 * is full, or when the caller waits for something else.
 */
export function batchPrinter() {
  let batch = '';
  let idle: NodeJS.Immediate | undefined;
  const flush = (): void => {
    clearImmediate(idle);
    if (batch !== '') printUntrusted(batch);
    [batch, idle] = ['', undefined];
  };
  const add = (text: string): void => {
    idle ??= setImmediate(flush);
    batch += text;
    if (batch.length >= BATCH_LENGTH) flush();
  };
  return { add, flush };
}

/** Prints sentences, which a terminal gets wrapped. */
export const printFitted = (text: string): void =>
  printUntrusted(wrapText(text, columnsOf(process.stdout)));

/** A table with its header, which fits the terminal. */
export const tableText = (table: readonly (readonly string[])[]): string =>
  fittedTable(table, columnsOf(process.stdout));

export interface OutputOption {
  readonly output?: 'text' | 'json';
}

export const printJson = (value: unknown): void =>
  printUntrusted(`${JSON.stringify(value, null, 2)}\n`);

/**
 * Resolves when stdout is flushed, because `process.exit` drops output that a pipe has not read
 * yet.
 */
export const outputWritten = () => new Promise((resolve) => process.stdout.write('', resolve));
