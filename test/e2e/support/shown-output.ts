// The commands of a page of the manual with the output that it shows, and the comparison of that
// output with the real one. In a `console` block, `$ ` begins a command, and the lines up to the
// next command are its output. A block without that prompt has only commands.
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { at } from '../../support/source-files.ts';

export interface PageCommand {
  /** The heading above it. */
  readonly section: string;
  /** Without the prompt, and with its continued lines or its here-document. */
  readonly command: string;
  /** Undefined in a block without prompts. Empty if the command is shown to print nothing. */
  readonly shown?: string;
}

/** In shown output, this line stands for any number of lines. */
const OMISSION = '…';

const COMMAND = String.raw`.*<<-?'?(\w+)'?.*\n[^]*?\n\1$|(?:.*[\\|]\n)*.+`;
const PLAIN = new RegExp(`^(?:${COMMAND})`, 'gm');
const PROMPTED = new RegExp(String.raw`^\$ (?:${COMMAND})`, 'gm');

function commandsOfBlock(section: string, block: string): PageCommand[] {
  if (!block.startsWith('$ ')) {
    return Array.from(block.matchAll(PLAIN), ([command]) => ({ section, command }));
  }
  const found = [...block.matchAll(PROMPTED)];
  return found.map(({ 0: typed, index }, position) => ({
    section,
    command: typed.slice('$ '.length),
    shown: block.slice(index + typed.length, found[position + 1]?.index).trim(),
  }));
}

export function commandsInText(markdown: string): PageCommand[] {
  const commands: PageCommand[] = [];
  let section = '';
  for (const [, heading, language, block = ''] of markdown.matchAll(
    /^#+ (.*)$|^```(\w*)\n([^]*?)^```$/gm,
  )) {
    section = heading ?? section;
    if (language === 'console') commands.push(...commandsOfBlock(section, block));
  }
  return commands;
}

/** `path` begins at the top of the repository. */
export const commandsOfPage = (path: string) => commandsInText(readFileSync(at(path), 'utf8'));

/** The first YAML block of a page that has this text. */
export function manifestOfPage(path: string, text: string): string {
  const blocks = readFileSync(at(path), 'utf8').match(/(?<=^```yaml\n)[^]*?(?=^```$)/gm);
  const found = blocks?.find((block) => block.includes(text));
  if (found === undefined) throw new Error(`${path} has no manifest with ${text}`);
  return found;
}

/** The time with which the name of a backup begins. */
export const BACKUP_TIME = /\d{8}T\d{6}\.\d{3}Z/g;

/** What differs between two runs. Counts, and the names that the reader chose, do not. */
const VARYING: readonly (readonly [RegExp, string])[] = [
  [BACKUP_TIME, 'TIME'],
  [/\b(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d(:\d\d(\.\d+)?)?Z?/g, 'TIME'],
  [/\b(\d+(\.\d+)? ?(ms|s|m|h|d))+\b/g, 'DURATION'],
  [/\b\d+(\.\d+)? ?([kKMGT]i?B?|B|bytes)\b/g, 'SIZE'],
  [/\b\d+(\.\d+)? ?%/g, 'PERCENT'],
  [/\b\d+\.\d+\.\d+\.\d+(:\d+)?/g, 'ADDRESS'],
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UID'],
  [/\b(ordinal-(?:verify|backup|blocker))-[a-z0-9]+/g, '$1-NAME'],
];

/** A line without what varies, which includes the widths of a table's columns. */
export function constantPart(line: string, varying: readonly RegExp[]): string {
  let text = line;
  for (const pattern of varying) text = text.replaceAll(pattern, 'NAME');
  for (const [pattern, word] of VARYING) text = text.replaceAll(pattern, word);
  return text.trim().replaceAll(/\s+/g, ' ');
}

function linesOf(output: string, varying: readonly RegExp[]): string[] {
  const lines = output.split('\n').map((line) => constantPart(line, varying));
  return lines.filter((line) => line !== '');
}

/** Replaces the printed lines that the page omits, so that a failure shows only the difference. */
function withOmissions(printed: readonly string[], shown: readonly string[]): string[] {
  const from = shown.indexOf(OMISSION);
  if (from === -1) return [...printed];
  const after = shown.slice(from + 1);
  const end = after.indexOf(OMISSION);
  const resumes =
    end === -1
      ? Math.max(from, printed.length - after.length)
      : printed.findIndex(
          (_, start) =>
            start >= from && after.slice(0, end).every((line, i) => line === printed[start + i]),
        );
  if (resumes === -1) return [...printed];
  return [...printed.slice(0, from), OMISSION, ...withOmissions(printed.slice(resumes), after)];
}

/**
 * Fails unless `printed`, which has both output streams, is what the page shows. `varying` has
 * global patterns for further generated names.
 */
export function expectShownOutput(
  { section, command, shown }: PageCommand,
  printed: string,
  varying: readonly RegExp[] = [],
): void {
  if (shown === undefined) return;
  const expected = linesOf(shown, varying);
  const actual = withOmissions(linesOf(printed, varying), expected);
  const message = `"${section}" shows other output for \`${command}\`, which printed:\n${printed}\n`;
  expect(actual, message).toEqual(expected);
}
