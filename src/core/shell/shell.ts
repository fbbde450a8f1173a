// Detects the user's shell, and quotes printed commands for it.
import { shellQuote, shellWord } from '../base/pure/shell-words.ts';

export interface Shell {
  /** `text` as one argument of a program. */
  word(text: string): string;
  setVariable(name: string, value: string): string;
  /** Runs the commands for each number, which replaces `$i` in their arguments. */
  loop(
    range: { readonly first: number; readonly last: number },
    ...commands: (readonly string[])[]
  ): string;
  /** A command that prints JSON, for a pipe. */
  echo(json: string): string;
  kill(pid: number): string;
}

const linesOf = (commands: readonly (readonly string[])[], write: (word: string) => string) =>
  commands.map((argv) => argv.map(write).join(' '));

const posix: Shell = {
  // Quote a word that starts with `=`, because zsh expands `=name` to the path of a program.
  word: (text) => (text.startsWith('=') ? shellQuote(text) : shellWord(text)),
  setVariable: (name, value) => `export ${name}=${posix.word(value)}`,
  loop({ first, last }, ...commands) {
    const write = (word: string) => (word.includes('$i') ? `"${word}"` : posix.word(word));
    return `for i in $(seq ${first} ${last}); do ${linesOf(commands, write).join('; ')}; done`;
  },
  // Some shells expand backslashes in the argument of `echo`.
  echo: (json) => `${json.includes('\\') ? 'printf %s' : 'echo'} ${shellQuote(json)}`,
  kill: (pid) => `kill -9 ${pid}`,
};

/** PowerShell also treats typographic quotes as quotes. */
const literal = (text: string) => `'${text.replaceAll(/['\u2018-\u201b]/g, '$&$&')}'`;
const taskkill = (pid: number) => `taskkill /F /PID ${pid}`;

const powershell: Shell = {
  // Quote words like `-a.b` and `-a:b` too, because PowerShell would split them in two.
  word: (text) => (/^(?!-[^-].*[.:])[\w+=:./\\-]+$/.test(text) ? text : literal(text)),
  setVariable: (name, value) => `$env:${name} = ${literal(value)}`,
  loop({ first, last }, ...commands) {
    const counted = (word: string) =>
      `"${word.replaceAll(/["`$]/g, '`$&').replaceAll('`$i', '${i}')}"`;
    const write = (word: string) => (word.includes('$i') ? counted(word) : powershell.word(word));
    return `foreach ($i in ${first}..${last}) { ${linesOf(commands, write).join('; ')} }`;
  },
  echo: literal,
  kill: taskkill,
};

/** Windows programs parse quotes themselves, so backslashes before a quote must be doubled. */
function quotedForCmd(text: string): string {
  // cmd expands variables inside quotes too, so escape each % with a caret outside them.
  const parts = text.split('%').map((part) => {
    return `"${part.replaceAll(/(\\+)("|$)/g, '$1$1$2').replaceAll('"', '""')}"`;
  });
  return parts.join('^%');
}

const cmd: Shell = {
  word: (text) => (/^[\w@+=:,./\\-]+$/.test(text) ? text : quotedForCmd(text)),
  setVariable: (name, value) =>
    /[%"]/.test(value)
      ? `set ${name}=${value.replaceAll(/[%"^&|<>()]/g, '^$&')}`
      : `set "${name}=${value}"`,
  loop({ first, last }, ...commands) {
    const write = (word: string) => cmd.word(word).replaceAll('$i', '%i');
    return `for /L %i in (${first},1,${last}) do ${linesOf(commands, write).join(' & ')}`;
  },
  // JSON has the special characters of cmd only inside quotes.
  echo: (json) => `echo ${json.replaceAll('%', '\\u0025').replaceAll('\\"', '\\u0022')}`,
  kill: taskkill,
};

const SHELLS: Readonly<Record<string, Shell>> = { sh: posix, powershell, cmd };

/** Guesses the shell, unless `ORDINAL_SHELL` names it. */
export function shellOf(environment: NodeJS.ProcessEnv, platform: NodeJS.Platform): Shell {
  const { ORDINAL_SHELL = '', MSYSTEM, PROMPT, PSModulePath = '', USERPROFILE } = environment;
  const named = Object.hasOwn(SHELLS, ORDINAL_SHELL) ? SHELLS[ORDINAL_SHELL] : undefined;
  if (named) return named;
  if (platform !== 'win32' || MSYSTEM !== undefined) return posix;
  // PROMPT indicates cmd, but is also set when PowerShell runs npm through cmd. In that case,
  // PSModulePath contains the user's profile folder.
  const isBelowPowerShell = USERPROFILE !== undefined && PSModulePath.includes(USERPROFILE);
  return PROMPT === undefined || isBelowPowerShell ? powershell : cmd;
}
