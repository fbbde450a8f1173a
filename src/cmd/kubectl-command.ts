// A command that takes kubectl's spellings of its options, and refers to kubectl for the others.
import { Command, Option, type ParseOptionsResult } from 'commander';
import { withLocalInvocation } from '../core/shell/command-writer.ts';
import { addClusterOptions } from './options.ts';
import { answerToOption } from './other-words.ts';

export class KubectlCommand extends Command {
  constructor(name: string) {
    super(name);
    answerOtherOptions(addClusterOptions(this));
  }

  override parseOptions(argv: string[]): ParseOptionsResult {
    const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
    return super.parseOptions(
      argv.flatMap((word, at) => (at < end ? this.#respelled(word) : word)),
    );
  }

  /** Commander knows neither `-o=json` nor `--wait=false`. */
  #respelled(word: string): string[] {
    const [, flag = '', value = ''] = /^(-[\w-]+)=(.*)$/s.exec(word) ?? [];
    const option = this.options.find(({ short, long }) => flag === short || flag === long);
    if (option?.required) return [flag, value];
    if (!option || !['true', 'false'].includes(value)) return [word];
    if (value === 'true') return [flag];
    const negation = `--no-${option.name()}`;
    return this.options.some(({ long }) => long === negation) ? [negation] : [];
  }
}

/** Says what to do in place of an option of kubectl that the command lacks. */
export function answerOtherOptions(command: Command): Command {
  const name = command.name();
  const hint = `ordinal ${name} has only the common options of kubectl. For any other, use kubectl.`;
  return command.configureOutput({
    outputError(text, write) {
      const [, option] = /(?:unknown option '|option '-o, )(-[\w-]+)/.exec(text) ?? [];
      const answer = option && (answerToOption(name, option) ?? hint);
      write(answer ? `${text}${withLocalInvocation(answer)}\n` : text);
    },
  });
}

/** `process.exit` alone drops output that a pipe has not read yet. */
export async function exitAfterOutput(): Promise<never> {
  for (const stream of [process.stdout, process.stderr])
    await new Promise((resolve) => stream.write('', resolve));
  process.exit();
}

export const selectorOption = () =>
  new Option('-l, --selector <labels>', 'only objects with these labels, such as app=web');

export const containerOption = () =>
  new Option(
    '-c, --container <name>',
    "container of the pod (default: the pod's default or first one)",
  );

export const dataLossOption = () =>
  new Option('--allow-data-loss', 'do not ask before a bound PVC or its data is deleted');
