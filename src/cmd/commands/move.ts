// `ordinal move`: its words on the command line. What it does is in ../move/move.ts.
import { Command, Option } from 'commander';
import type { MoveCommandOptions } from '../move/move.ts';
import { addClusterOptions, durationOption, nonEmpty } from '../options.ts';

export function moveCommand(): Command {
  const command = new Command('move')
    .description('take a running set with its data to another cluster, member by member')
    .argument('<set>', 'sts/web or oset/web')
    .requiredOption('--to <context>', 'the other cluster', nonEmpty);
  return addClusterOptions(command)
    .option('--other-kubeconfig <file>', 'has that context (default: as --kubeconfig)', nonEmpty)
    .option('--plan', 'say all steps, sizes and times, and change nothing')
    .option('--back', 'turn back: the members return, with what they have written meanwhile')
    .option('--at-once', 'stop all members together: they never run on both sides')
    .addOption(
      new Option('--one-by-one', 'also where members may elect through the API').conflicts(
        'atOnce',
      ),
    )
    .option('--storage-class <name>', 'of the new claims (default: the same name)', nonEmpty)
    .option(
      '--image <name>',
      'image of the helper pods that copy volumes; it needs Node.js and GNU tar',
      nonEmpty,
    )
    .addOption(durationOption('--timeout', 'how long to wait for any single step', '10m'))
    .action(async (set: string, options: MoveCommandOptions) => {
      const { moveSet } = await import('../move/move.ts');
      await moveSet(set, options);
      process.exit();
    });
}
