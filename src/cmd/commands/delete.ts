// Declares the arguments and options of `ordinal delete`.
import { Option, type Command } from 'commander';
import {
  dataLossOption,
  exitAfterOutput,
  KubectlCommand,
  selectorOption,
} from '../kubectl-command.ts';
import type { DeleteCommandOptions } from '../objects/delete.ts';
import { repeatable } from '../options.ts';

export function deleteCommand(): Command {
  return new KubectlCommand('delete')
    .description('delete objects, and ask first if that deletes data')
    .argument('[objects...]', 'TYPE[,TYPE...] [NAME...], or TYPE/NAME...')
    .option(
      '-f, --filename <file>',
      'manifest file or folder, or - for standard input; may be repeated',
      repeatable,
    )
    .addOption(selectorOption())
    .addOption(
      new Option('--all', 'delete all objects of these types in the namespace').conflicts([
        'selector',
        'filename',
      ]),
    )
    .addOption(
      new Option(
        '--cascade <mode>',
        "when dependent objects, such as a set's pods, are deleted; orphan keeps them",
      )
        .choices(['background', 'foreground', 'orphan'])
        .default('background'),
    )
    .option('--wait', 'wait until the objects are gone; --wait=false returns at once', true)
    .addOption(new Option('--no-wait').hideHelp())
    .option('--ignore-not-found', 'succeed even if an object does not exist')
    .addOption(dataLossOption())
    .action(async (words: string[], options: DeleteCommandOptions) => {
      const { deleteObjects } = await import('../objects/delete.ts');
      await deleteObjects(words, options);
      await exitAfterOutput();
    });
}
