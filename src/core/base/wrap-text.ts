// Fits sentences to a terminal. Without a width, as for a pipe, nothing is wrapped,
// because scripts search lines.
import { Help } from 'commander';
import { terminalLine } from './terminal-text.ts';

export type Output = Partial<Pick<NodeJS.WriteStream, 'isTTY' | 'columns'>>;

/** A sentence, or a command or a line of a log, which is never wrapped. */
export type Line = string | { readonly command: string };

/** For a terminal that reports no width. */
const DEFAULT_COLUMNS = 80;
/** A longer command gets a line of its own, from which it is easier to copy. */
const INLINE_COMMAND_MAX = 32;
const LONG_COMMAND = /^`([^`]* [^`]*)`[.,;:]?$/;
/** Stands for a space at which no line may end. */
const GLUE = '\0';
export const glued = (text: string) => text.replaceAll(' ', GLUE);

const boxLines = (text: string, width: number) =>
  Object.assign(new Help(), { minWidthToWrap: 0 }).boxWrap(text, width).split('\n');

export const columnsOf = ({ isTTY, columns }: Output): number | undefined =>
  isTTY ? columns || DEFAULT_COLUMNS : undefined;

/** The lines of a text after `lead`. Later lines are indented by `indent`. */
export function hangingLines(
  text: string,
  columns: number,
  { lead = '', indent = lead.length }: { lead?: string; indent?: number } = {},
) {
  // The first line is wrapped with its lead, and the rest again with their indent.
  const [first = ''] = boxLines(glued(lead) + text, columns);
  const rest = (lead + text).slice(first.length).trimStart();
  const later = rest ? boxLines(rest, Math.max(columns - indent, 1)) : [];
  return [first, ...later.map((line) => ' '.repeat(indent) + line)].map((line) =>
    line.replaceAll(GLUE, ' '),
  );
}

/** Wraps a sentence below its own indent. What its author has put in backticks stays whole. */
function wrapSentence(sentence: string, columns: number): string[] {
  const text = sentence.trimStart();
  const lead = sentence.slice(0, sentence.length - text.length);
  const indent = lead.length + 2;
  const lines: string[] = [];
  let open = '';
  const flush = () => {
    const own = lines.length === 0 ? lead : ' '.repeat(indent);
    if (open.trim()) lines.push(...hangingLines(open.trim(), columns, { lead: own, indent }));
    open = '';
  };
  for (const [at, part] of text.split(/(`[^`]+`(?:[.,;:](?= |$))?)/).entries()) {
    const [, command = ''] = LONG_COMMAND.exec(part) ?? [];
    if (command.length > INLINE_COMMAND_MAX) {
      flush();
      lines.push(`${lead}    ${command}`);
    } else open += at % 2 === 1 ? glued(part) : part;
  }
  flush();
  return lines.length > 0 ? lines : [sentence];
}

/** Wraps the lines of a text. An indented one is a command or a quotation, and stays as it is. */
export function wrapText(text: string, columns: number | undefined): string {
  if (!columns) return text;
  const lines = text.split('\n');
  return lines
    .flatMap((line) => (/^\s/.test(line) ? line : wrapSentence(line, columns)))
    .join('\n');
}

/** Escapes each line for a terminal, wraps it, and ends it with a line break. */
export function linesText(lines: readonly Line[], columns: number | undefined): string {
  const wrapped = lines.flatMap((line) => {
    if (typeof line !== 'string') return terminalLine(line.command);
    return columns ? wrapSentence(terminalLine(line), columns) : terminalLine(line);
  });
  return wrapped.map((line) => `${line}\n`).join('');
}
