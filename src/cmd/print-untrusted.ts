// Prints text that comes from a backup.
import { columnsOf, wrapText } from '../core/base/wrap-text.ts';
import { fittedTable } from './fitted-table.ts';

/**
 * Prints text with control characters replaced, because a backup may come from anywhere and must
 * not control the terminal.
 */
export const printUntrusted = (text: string): void =>
  void process.stdout.write(text.replaceAll(/[^\P{Cc}\n\t]/gu, '?'));

/** The same for sentences, which a terminal gets wrapped. */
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
