// Declares the arguments and options of `ordinal break`.
import { Command } from 'commander';
import type { BreakOptions } from '../breakage.ts';
import { addClusterOptions, nonEmpty, outputOption } from '../options.ts';

export function breakCommand(): Command {
  const command = new Command('break')
    .description('inject a fault into a node, pod or volume of a local cluster')
    .argument(
      '[object...]',
      'the objects, such as node/ordinal-1, pod/web-1 or pvc/data-web-1 (default: list the current faults)',
    );
  return addClusterOptions(command)
    .option('--cut', 'disconnect the node from the other nodes and from the API server')
    .option('--stop', 'turn off the node, which kills its pods; their volumes keep all writes')
    .option('--power-loss', 'turn off the node, and drop the writes that its pods have not flushed')
    .option('--kill', 'send SIGKILL to all containers of the pod once; they restart in place')
    .option('--freeze', 'suspend all processes of the pod')
    .option('--full', 'use up all free space on the volume of the PVC')
    .option(
      '--empty',
      'replace the volume of the PVC with an empty one; this deletes its data and its pods',
    )
    .option(
      '--from-snapshot <name>',
      'replace the volume of the PVC with a VolumeSnapshot; this deletes its data and its pods',
      nonEmpty,
    )
    .option(
      '--truncate <file>',
      'cut off the second half of the data in a file on the volume of the PVC',
      nonEmpty,
    )
    .option(
      '--flip-bit <file>',
      'flip one bit in the middle of a file on the volume of the PVC',
      nonEmpty,
    )
    .addOption(outputOption())
    .action(async (words: string[], options: BreakOptions) => {
      const { breakObjects } = await import('../breakage.ts');
      await breakObjects(words, options);
      process.exit();
    });
}
