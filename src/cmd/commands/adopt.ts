// Declares the arguments and options of `ordinal adopt`.
import { Command } from 'commander';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { addClusterOptions } from '../options.ts';

export function adoptCommand(): Command {
  const command = new Command('adopt')
    .description('convert a StatefulSet to an OrdinalSet, or back, without restarting pods')
    .argument('<set>', 'the set to convert, such as sts/web or oset/web');
  return addClusterOptions(command).action(async (set: string, options: ClusterOptions) => {
    const { adopt } = await import('../adopt.ts');
    await adopt(set, options);
    process.exit();
  });
}
