// Declares the arguments and options of `ordinal get`.
import { Option, type Command } from 'commander';
import { exitAfterOutput, KubectlCommand, selectorOption } from '../kubectl-command.ts';
import type { GetOptions } from '../objects/get.ts';

export function getCommand(): Command {
  return new KubectlCommand('get')
    .description('list objects of any kind, as `kubectl get` does')
    .argument('<objects...>', 'TYPE[,TYPE...] [NAME...], or TYPE/NAME...')
    .option('-A, --all-namespaces', 'list the objects of all namespaces')
    .addOption(selectorOption())
    .option('-w, --watch', 'keep printing the objects that change')
    .addOption(
      new Option('-o, --output <format>', 'output format').choices([
        'wide',
        'yaml',
        'json',
        'name',
      ]),
    )
    .action(async (words: string[], options: GetOptions) => {
      const { get } = await import('../objects/get.ts');
      await get(words, options);
      await exitAfterOutput();
    });
}
