// `ordinal down`: its words on the command line. What it does is in ../down.ts.
import { Command } from 'commander';
import type { DownOptions } from '../../host/lifecycle/down.ts';
import { dataDirOption, nameOption } from '../options.ts';
import { resolvePlace, type PlaceOptions } from '../../host/lifecycle/cluster-location.ts';

export function downCommand(): Command {
  return new Command('down')
    .description('stop a cluster and its pods, and keep its data')
    .addOption(nameOption())
    .addOption(dataDirOption())
    .option('--now', 'kill the pods without waiting for their grace periods', false)
    .option('--wipe', "also delete the cluster's objects and volumes", false)
    .action(async (options: PlaceOptions & DownOptions) => {
      const { down } = await import('../../host/lifecycle/down.ts');
      await down({ ...options, ...resolvePlace(options) });
      process.exit();
    });
}
