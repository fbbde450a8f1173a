// Writes every suggested command that reaches a cluster, so that it acts on the cluster that the
// user has chosen when it is pasted.
import { replaceCommands, type Command } from '../base/pure/command.ts';
import { isInPath } from './is-in-path.ts';
import { ordinalEquivalent } from './ordinal-equivalent.ts';
import { programInvocation, ordinalCommand, quoteForUserShell, shell } from './printed-commands.ts';

/** The options that the user has given to the running command. */
export interface WriterOptions {
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  readonly namespace?: string | undefined;
  /** Formats other than `text` are read by programs or elsewhere, so they always name kubectl. */
  readonly output?: string | undefined;
}

export interface CommandWriter {
  /** Returns a line for the user's shell. */
  readonly command: (command: Command) => string;
  /** Writes the commands inside a message. Writing a message twice changes nothing more. */
  readonly message: (text: string) => string;
  /** The same for advice, in which the mere name of one of our commands is meant to be run too. */
  readonly remedy: (text: string) => string;
}

export function commandWriter(options: WriterOptions): CommandWriter {
  // Both look through the PATH, and a report may have thousands of commands.
  let hasKubectl: boolean | undefined;
  let ordinal: string[] | undefined;
  const lacksKubectl = () =>
    (options.output ?? 'text') === 'text' && !(hasKubectl ??= isInPath('kubectl'));
  const argvOf = (given: Command) => {
    const ours = ordinalEquivalent(given);
    const { program, args } = inCluster(ours && lacksKubectl() ? ours : given, options);
    if (program !== 'ordinal') return [program, ...args];
    return [...(ordinal ??= programInvocation(process.env)), ...args];
  };
  const command = (given: Command): string => {
    const { ordinals, followedBy = [], manifest } = given;
    if (manifest && lacksKubectl()) {
      const apply = command({ program: 'ordinal', args: ['apply', '-f', '-'] });
      return `${shell.echo(JSON.stringify(manifest))} | ${apply}`;
    }
    if (ordinals) return shell.loop(ordinals, ...[given, ...followedBy].map(argvOf));
    return argvOf(given).map(quoteForUserShell).join(' ');
  };
  const inMessage = (found: Command) =>
    isComplete(found) ? command(inNamespace(found, options)) : undefined;
  return {
    command,
    message: (text) => replaceCommands(text, inMessage),
    remedy: (text) => replaceCommands(text, (found) => inMessage(found) ?? ownCommand(found)),
  };
}

const ownCommand = ({ program, args }: Command) =>
  program === 'ordinal' ? ordinalCommand(...args) : undefined;

/** Writes our marked commands in a text that is about no cluster, for this installation. */
export const withLocalInvocation = (text: string): string => replaceCommands(text, ownCommand);

/** The options that select a cluster. */
export function clusterArguments(
  { kubeconfig, context }: WriterOptions,
  program: Command['program'] = 'kubectl',
): string[] {
  return [
    ...(kubeconfig === undefined ? [] : ['--kubeconfig', kubeconfig]),
    ...(context === undefined
      ? []
      : [program === 'helm' ? '--kube-context' : '--context', context]),
  ];
}

/** Our commands that take `--kubeconfig` and `--context` to select a cluster. */
const REACHES_CLUSTER =
  /^(adopt|apply|audit|backup(?! (list|files|extract|release|prune)( |$))|break|delete|df|exec|expand|get|heal|link|logs (?:-l|[^-]\S*)|mend|move|plan|reassign|restore|rollout|scale|ui|uninstall|watch|why)( |$)/;

/** A command about another cluster names that itself, and keeps it. */
function inCluster(command: Command, { kubeconfig, context }: WriterOptions): Command {
  const { program, args } = command;
  if (program === 'ordinal' && !REACHES_CLUSTER.test(args.join(' '))) return command;
  const own = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  const missing = {
    ...(!own.includes('--kubeconfig') && { kubeconfig: printable(kubeconfig) }),
    ...(!own.includes('--context') && !own.includes('--kube-context') && { context }),
  };
  const at = program === 'kubectl' ? 0 : own.length;
  return { program, args: args.toSpliced(at, 0, ...clusterArguments(missing, program)) };
}

/** The option may have the content of a kubeconfig, with its credentials. */
const printable = (kubeconfig: string | undefined) =>
  /^\s*\{|\n/.test(kubeconfig ?? '') ? 'KUBECONFIG' : kubeconfig;

const namesNamespace = ({ args }: Command) =>
  args.some((word) => /^(-n|-A|--namespace|--all-namespaces|namespace\/.+)$/.test(word));

/** Commands that reach a cluster without an operand. */
const NEEDS_NOTHING = /^(why|audit|df|heal|ui|uninstall|watch)$/;
/** The commands whose second word is no operand yet: a subcommand, or a type that needs a name. */
const HAS_SECOND_WORD = {
  kubectl: /^(annotate|config|create|delete|describe|edit|label|patch|rollout|scale|set|taint)$/,
  ordinal: /^(backup|delete|rollout|scale)$/,
  helm: /^get$/,
};

/** A sentence may only name a command, as in "`helm uninstall` deletes this PVC". */
function isComplete(command: Command): boolean {
  const { program, args } = command;
  const [verb = '', ...rest] = args;
  if (namesNamespace(command)) return true;
  if (program === 'helm' && !/^(get|history|install|rollback|status|uninstall|upgrade)$/.test(verb))
    return false;
  if (program === 'ordinal' && NEEDS_NOTHING.test(verb)) return true;
  const operands = rest.filter((word) => !word.startsWith('-'));
  const needed = HAS_SECOND_WORD[program].test(verb) ? 2 : 1;
  return operands.length >= needed || rest.some((word) => /[/.]|^(SOURCE|--all)$/.test(word));
}

/** General hints, whose authors have no object at hand, are about the user's namespace. */
function inNamespace(command: Command, { namespace }: WriterOptions): Command {
  const line = command.args.join(' ');
  const isHint =
    /^(why|audit|restore|backup|get events)( |$)/.test(line) && REACHES_CLUSTER.test(line);
  if (!isHint || namespace === undefined || namesNamespace(command)) return command;
  return { ...command, args: [...command.args, '-n', namespace] };
}
