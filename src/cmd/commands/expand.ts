// Declares the arguments and options of `ordinal expand`.
import { Command } from 'commander';
import type { ExpandFlags } from '../expand.ts';
import { addClusterOptions, durationOption, nonEmpty, outputOption } from '../options.ts';

export function expandCommand(): Command {
  const command = new Command('expand')
    .description('give the volumes of a set or a PVC a larger size, without restarting pods')
    .argument('<object>', 'the set or the PVC, such as sts/db, oset/db or pvc/uploads')
    .argument('<size>', 'the new size of each volume, such as 20Gi')
    .option('--volume <name>', 'the claim template to expand, if the set has several', nonEmpty)
    .option(
      '--assume-suspended',
      'treat Argo CD or Flux as suspended if their state cannot be read in this cluster',
    )
    .option('--dry-run', 'check everything, show what would be expanded, and change nothing')
    .addOption(durationOption('--timeout', 'how long to wait for the volumes', '10m'))
    .addOption(outputOption());
  return addClusterOptions(command).action(
    async (object: string, size: string, flags: ExpandFlags) => {
      const { expand } = await import('../expand.ts');
      await expand(object, size, flags);
      process.exit();
    },
  );
}
