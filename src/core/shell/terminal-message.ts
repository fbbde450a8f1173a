// Prints errors and warnings. A terminal gets the cause, and then the remedy on lines of its own,
// wrapped at its width. A pipe or a file gets one line, because scripts search it.

export interface Message {
  /** With its prefix, such as `ordinal: warning: `. It may have several lines. */
  readonly cause: string;
  /** If it is absent, a terminal looks for a remedy at the end of the cause. */
  readonly remedy?: string | undefined;
  readonly code?: string | undefined;
}

type Output = Partial<Pick<NodeJS.WriteStream, 'isTTY' | 'columns'>>;

/** For a terminal that reports no width. */
const DEFAULT_COLUMNS = 80;
/** A longer command gets a line of its own, from which it is easier to copy. */
const INLINE_COMMAND_MAX = 32;

/** Writes a warning or a notice to standard error. */
export function printMessage(cause: string, remedy?: string): void {
  process.stderr.write(messageText({ cause, remedy }));
}

/** The text for `output`, with a line break at its end. */
export function messageText(message: Message, output: Output = process.stderr): string {
  const code = message.code === undefined ? '' : ` [${message.code}]`;
  if (!output.isTTY)
    return `${message.cause}${message.remedy === undefined ? '' : ` (${message.remedy})`}${code}\n`;
  const { cause, remedy } = message.remedy === undefined ? withRemedyApart(message.cause) : message;
  const columns = output.columns || DEFAULT_COLUMNS;
  // After a command or a list, the code would seem to be a part of it.
  const coded = cause.replace(/:?$/m, (end) => `${code}${end}`);
  const lines = [coded, ...(remedy ? [`hint: ${remedy}`] : [])].flatMap((text) => text.split('\n'));
  return `${lines.flatMap((line) => wrap(line, columns)).join('\n')}\n`;
}

const withoutQuotes = (text: string) =>
  text.replace(/`[^`]*`|"[^"]*"|(?<!\w)'[^']*'/g, (found) => '_'.repeat(found.length));

const PROSE = / (?:the|is|are|has|of|its) /;
/** A clause that tells the user what to do. */
const ADVICE =
  /(?:; |\. )(?=(?:to \w+|add|apply|change|check|choose|correct|create|delete|give|install|keep|load|make|pass|point|remove|repeat|restore|run|see|set|start|upgrade|use) )/i;

/** Warnings are plain sentences, in which the remedy follows the cause. */
function withRemedyApart(text: string): Message {
  const at = withoutQuotes(text).split('\n', 1)[0]?.search(ADVICE) ?? -1;
  return at < 0 ? { cause: text } : { cause: text.slice(0, at), remedy: text.slice(at + 2) };
}

const PROGRAM = String.raw`(?:sudo|kubectl|helm|npx|ordinal(?= [a-z])|node(?= '| \S*\.js\b))`;
/** Up to the end of the clause. Quotes may contain anything. */
const ARGUMENTS = String.raw`(?: (?!(?:to|and|or|again|first)(?:[\s.,;]|$))(?:'[^']*'|"[^"]*"|\\.|[^\s\\;,.()'"]|[,.](?=\S))+)+`;
/** A command without backticks follows a colon or a verb, and is ours or has an option. */
const BARE_COMMAND = String.raw`(?<=(?::| run| with| see) )(?=ordinal |[^;,]*?(?: -|/))${PROGRAM}${ARGUMENTS}`;
const IN_BACKTICKS = '`[^`]+`';
/** A command with the punctuation after it, or else a word. */
const UNBROKEN = new RegExp(
  String.raw`(${IN_BACKTICKS}|${BARE_COMMAND})[.,;]?(?= |$)|(?:${IN_BACKTICKS}|\S)+`,
  'g',
);
const IS_COMMAND = new RegExp(`^(?:${PROGRAM}|echo|for|docker|podman|restic) `);
/** An indented command, which a sentence may follow. */
const LISTED = new RegExp(String.raw`^( +${PROGRAM}${ARGUMENTS}); (.+)`);

function wrap(line: string, columns: number): string[] {
  const [, listed, rest] = LISTED.exec(line) ?? [];
  if (listed && rest) return [listed, ...wrap(rest, columns)];
  const [, indent = '', text = ''] = /^(\s*)(.*)/.exec(line) ?? [];
  if (text === '') return [line];
  if (indent !== '') {
    // Other indented lines are commands, or quote a file or a program.
    const isProse = !IS_COMMAND.test(text) && PROSE.test(withoutQuotes(text));
    return isProse ? wrap(text, columns - indent.length).map((part) => indent + part) : [line];
  }
  const lines: string[] = [];
  let isOpen = false;
  for (const [word, span = ''] of line.matchAll(UNBROKEN)) {
    const command = span.replaceAll(/^`|`$/g, '');
    if (command.length > INLINE_COMMAND_MAX && IS_COMMAND.test(command)) {
      lines.push(`    ${command}`);
      isOpen = false;
    } else if (isOpen && `${lines.at(-1)} ${word}`.length <= columns) {
      lines.push(`${lines.pop()} ${word}`);
    } else {
      lines.push(lines.length === 0 ? word : `  ${word}`);
      isOpen = true;
    }
  }
  return lines;
}
