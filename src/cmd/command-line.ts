// Runs the command that the user has typed, and says what went wrong.
import { Command } from 'commander';
import { tolerateUnreadOutput } from '../cluster/host/unread-output.ts';
import { VERSION } from '../core/base/version.ts';
import { withLocalInvocation } from '../core/shell/command-writer.ts';
import { messageText } from '../core/shell/terminal-message.ts';
import { rememberChosenCluster } from './chosen-cluster.ts';
import { addExamples } from './examples-in-help.ts';

/**
 * Runs the command line and exits the process. The `hidden` commands are internal ones that only
 * ordinal itself calls.
 */
export async function runCommandLine(
  commands: readonly Command[],
  hidden: readonly Command[] = [],
): Promise<void> {
  const program = new Command('ordinal')
    .description(
      'Ordinal implements Kubernetes StatefulSets in TypeScript, on an embedded cluster or on an existing Kubernetes cluster.',
    )
    .version(VERSION)
    .commandsGroup('Other commands:')
    .helpCommand(true)
    .configureHelp({ subcommandTerm: (command) => command.name() })
    .addHelpText('after', '\nRun `ordinal COMMAND --help` for its options and examples.');
  for (const command of commands) program.addCommand(command);
  for (const command of hidden) program.addCommand(command, { hidden: true });
  for (const command of [program, ...program.commands]) command.showHelpAfterError('(see --help)');
  // If the command has its own `--version`, options must be positional. Otherwise Commander would
  // treat it as the program's `--version`.
  const called = commands.find((command) => command.name() === process.argv[2]);
  if (called?.options.some(({ long }) => long === '--version')) program.enablePositionalOptions();

  formatUsageErrors(program);
  addExamples(program);
  rememberChosenCluster(program);
  // Keeps the process alive until the command calls process.exit(). A command may wait only on
  // timers, which do not do that by themselves (base/clock.ts).
  setInterval(() => {}, 2 ** 30);
  tolerateUnreadOutput();
  try {
    if (process.argv.length <= 2) program.help(); // running without arguments is not an error
    const words = withCommandFirst(process.argv.slice(2));
    await assertKnown(program, words);
    await program.parseAsync(words, { from: 'user' });
  } catch (error) {
    (await import('./error-text.ts')).reportFailure(error);
    process.exit(1);
  }
}

/** Users of kubectl often choose the cluster before the command: `-n shop get pods`. */
function withCommandFirst(words: readonly string[]): string[] {
  let at = 0;
  while (/^(-n|--namespace|--context|--kubeconfig)(=|$)/.test(words[at] ?? '')) {
    at += words[at]?.includes('=') ? 1 : 2;
  }
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  return at < end
    ? [...words.slice(at, end), ...words.slice(0, at), ...words.slice(end)]
    : [...words];
}

/** Commander's own errors. It prints a suggestion in parentheses on a second line. */
function formatUsageErrors(command: Command): void {
  // A command may add an answer of its own to the error.
  const own = { ...command.configureOutput() };
  command.configureOutput({
    outputError: (error, write) =>
      own.outputError?.(error, (text) => {
        const [, cause = '', remedy] = /^(.*?)(?:\n\((.*)\))?\n?$/s.exec(text) ?? [];
        write(process.stderr.isTTY ? messageText({ cause, remedy }) : text);
      }),
  });
  for (const subcommand of command.commands) formatUsageErrors(subcommand);
}

/**
 * Rejects a command of another tool with a hint to Ordinal's equivalent. Commander itself suggests
 * only similar spellings.
 */
async function assertKnown(program: Command, [typed = '', ...rest]: readonly string[]) {
  const isKnown = program.commands.some(
    (command) => command.name() === typed || command.aliases().includes(typed),
  );
  // kubectl has commands with these two names too.
  if (isKnown && typed !== 'run' && typed !== 'drain') return;
  const { answerTo, isMeantForKubectl } = await import('./other-words.ts');
  const answer = isKnown && !isMeantForKubectl(typed, rest) ? undefined : answerTo(typed);
  if (answer === undefined) return;
  const fault = isKnown
    ? `Ordinal lacks kubectl's command '${typed}'`
    : `unknown command '${typed}'`;
  program.error(`error: ${fault}\n(${withLocalInvocation(answer)})`);
}
