// Prints errors and warnings. A terminal gets the cause, and then the remedy on lines of its own,
// wrapped at its width. A pipe or a file gets one line, because scripts search it.
import { warningLine } from '../base/pure/warning.ts';
import { columnsOf, wrapText, type Output } from '../base/wrap-text.ts';

/** In both texts, an indented line is a command or a quotation, and is never wrapped. */
export interface Message {
  /** With its prefix, such as `ordinal: warning: `. It may have several lines. */
  readonly cause: string;
  readonly remedy?: string | undefined;
  readonly code?: string | undefined;
}

/** Writes a warning or a notice to standard error. */
export function printMessage(cause: string, remedy?: string): void {
  process.stderr.write(messageText({ cause, remedy }));
}

/** The text for `output`, with a line break at its end. */
export function messageText({ cause, remedy, code }: Message, output: Output = process.stderr) {
  const columns = columnsOf(output);
  if (!columns && code === undefined) return `${warningLine(cause, remedy)}\n`;
  if (!columns) return `${cause}${remedy === undefined ? '' : ` (${remedy})`} [${code}]\n`;
  // After a command or a list, the code would seem to be a part of it.
  const coded = code === undefined ? cause : cause.replace(/:?$/m, (end) => ` [${code}]${end}`);
  return wrapText(`${coded}\n${remedy ? `hint: ${remedy}\n` : ''}`, columns);
}
