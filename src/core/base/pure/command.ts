// A command that is suggested to the user. It names its namespace, but not its cluster: only the
// writer (core/shell/command-writer.ts) knows the context, the shell and the installed programs.
// Errors, warnings and conditions are strings, so they carry a command in a form that the writer
// reads back without loss.
import { shellWord } from './shell-words.ts';

export interface Command {
  readonly program: 'kubectl' | 'ordinal' | 'helm';
  /** The arguments, without shell quoting. */
  readonly args: readonly string[];
  /** Repeats the command for each ordinal in this range, which the arguments refer to as `$i`. */
  readonly ordinals?: { readonly first: number; readonly last: number };
  /** With `ordinals`: further commands to run in each iteration. */
  readonly followedBy?: readonly Command[];
  /** For a user without kubectl: a manifest whose apply has the same effect. */
  readonly manifest?: object;
}

export function commandOf(program: Command['program'], ...args: readonly string[]): Command {
  return { program, args };
}

/** The command for a POSIX shell and the current context, as the library returns it. */
export const commandLine = ({ program, args }: Command) =>
  [program, ...args].map(shellWord).join(' ');

/** Commands inside a sentence, in backticks. Each runs only if the one before it succeeds. */
export const quoted = (...commands: readonly Command[]): string =>
  `\`${commands.map(commandLine).join(' && ')}\``;

/** One command inside a sentence, in backticks. */
export const quotedCommand = (program: Command['program'], ...args: readonly string[]): string =>
  quoted({ program, args });

/** Commands below a sentence, each after a line break. Only a line break may follow them. */
export const commandLines = (commands: readonly Command[]): string =>
  commands.map((command) => `\n  ${commandLine(command)}`).join('');

const WORD = String.raw`(?:[\w@%+=:,./-]|'[^']*'|\\')+`;
const PROGRAM = '(?:kubectl|ordinal|helm)';
const CHAIN = String.raw`${PROGRAM}(?: (?:${WORD}|&&|\|))+`;
/** The two marks that `quoted` and `commandLines` write. Nothing else in a message is a command. */
const IN_MESSAGE = new RegExp(`(?<=\`)${CHAIN}(?=\`)|(?<=^  )${CHAIN}$`, 'gm');
const IN_CHAIN = new RegExp(`${WORD}(?: ${WORD})*`, 'g');

/** Replaces each command of a message with the result of `write`, unless that is undefined. */
export function replaceCommands(
  message: string,
  write: (command: Command) => string | undefined,
): string {
  const replace = (line: string) => {
    const [program, ...args] = (line.match(new RegExp(WORD, 'g')) ?? []).map(unquoted);
    const isKnown = program === 'kubectl' || program === 'ordinal' || program === 'helm';
    return (isKnown ? write({ program, args }) : undefined) ?? line;
  };
  return message.replace(IN_MESSAGE, (chain) => chain.replace(IN_CHAIN, replace));
}

const unquoted = (word: string) => word.replaceAll(/'([^']*)'|\\(')/g, '$1$2');
