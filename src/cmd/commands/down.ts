// Declares the arguments and options of `ordinal down`.
import { Command } from 'commander';
import {
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';
import type { DownOptions } from '../../cluster/host/lifecycle/down.ts';
import { dataDirOption, nameOption } from '../options.ts';

export function downCommand(): Command {
  return new Command('down')
    .description('stop a cluster and its pods, and keep its data')
    .addOption(nameOption())
    .addOption(dataDirOption())
    .option('--now', 'kill the pods without waiting for their grace periods', false)
    .option('--wipe', "also delete the cluster's objects and volumes", false)
    .action(async (options: ClusterLocationOptions & DownOptions) => {
      const { down } = await import('../../cluster/host/lifecycle/down.ts');
      const { wasRunning, isWiped } = await down({
        ...options,
        ...resolveClusterLocation(options),
      });
      const state = wasRunning ? 'stopped' : 'was not running';
      // Names a cluster that was not running, because the message would otherwise seem to be about
      // the default cluster.
      const subject =
        wasRunning || options.name === undefined ? 'ordinal' : `the cluster ${options.name}`;
      process.stdout.write(`${subject} ${state}${isWiped ? '; its data was deleted' : ''}\n`);
      process.exit();
    });
}
