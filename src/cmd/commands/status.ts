// Declares the arguments and options of `ordinal status`.
import { Command } from 'commander';
import {
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';
import { dataDirOption, nameOption, outputOption } from '../options.ts';

export function statusCommand(): Command {
  return new Command('status')
    .description('show the state of a cluster; exits with 3 if it is not running')
    .addOption(nameOption())
    .addOption(dataDirOption())
    .addOption(outputOption())
    .action(async (options: ClusterLocationOptions & { output: 'text' | 'json' }) => {
      const { status } = await import('../status/status.ts');
      process.exit(await status({ ...options, ...resolveClusterLocation(options) }));
    });
}
