// Declares the arguments and options of `ordinal reset`.
import { Command } from 'commander';
import {
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';
import { printStartMessage } from '../first-line.ts';
import { dataDirOption, nameOption, nonEmpty, outputOption } from '../options.ts';
import { warn } from '../until-interrupted.ts';
import { upCommand } from './up.ts';

export function resetCommand(): Command {
  return new Command('reset')
    .description("replace a cluster's objects and volumes with those of a checkpoint, and start it")
    .requiredOption('--to <file>', 'a checkpoint that `ordinal save` has written', nonEmpty)
    .addOption(nameOption())
    .addOption(dataDirOption())
    .addOption(outputOption())
    .action(async (options: ClusterLocationOptions & { to: string; output: string }) => {
      if (options.output !== 'json') printStartMessage(`resetting the cluster to ${options.to}`);
      const { resetCluster } = await import('../../cluster/checkpoint/reset.ts');
      const { kubeconfig } = await resetCluster(options.to, {
        ...resolveClusterLocation(options),
        warn,
      });
      const given = {
        name: options.name,
        'data-dir': options.dataDir,
        output: options.output,
        kubeconfig,
      };
      const words = Object.entries(given).flatMap(([name, value]) =>
        value ? `--${name}=${value}` : [],
      );
      await upCommand().parseAsync(['--detach', ...words], { from: 'user' });
    });
}
