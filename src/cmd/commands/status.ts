// Declares the arguments and options of `ordinal status`.
import { Command } from 'commander';
import { dataDirOption, nameOption, outputOption } from '../options.ts';
import { resolvePlace, type PlaceOptions } from '../../cluster/host/lifecycle/cluster-location.ts';

export function statusCommand(): Command {
  return new Command('status')
    .description('show the state of a cluster; exits with 3 if it is not running')
    .addOption(nameOption())
    .addOption(dataDirOption())
    .addOption(outputOption())
    .action(async (options: PlaceOptions & { output: 'text' | 'json' }) => {
      const { status } = await import('../status/status.ts');
      process.exit(await status({ ...options, ...resolvePlace(options) }));
    });
}
