// Declares the arguments and options of `ordinal run`.
import { Command } from 'commander';
import {
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';
import { dataDirOption, nameOption } from '../options.ts';

export function runCommand(): Command {
  return new Command('run')
    .description("run a program of this machine inside the cluster's network")
    .addHelpText(
      'after',
      '\nWhere pods run as plain processes, programs resolve their DNS names only if the machine has a C compiler or libnss-wrapper. Otherwise, give them the address that `getent hosts` prints.',
    )
    .usage('[options] -- PROGRAM [ARGUMENT...]')
    .argument('<program...>', 'the program and its arguments')
    .addOption(nameOption())
    .addOption(dataDirOption())
    .option('-n, --namespace <name>', 'namespace in which short DNS names are resolved', 'default')
    .action(async (argv: string[], options: ClusterLocationOptions & { namespace: string }) => {
      const { runInContainer } = await import('../../cluster/host/container/run-in-container.ts');
      const words = ['run', `--namespace=${options.namespace}`, '--', ...argv];
      await runInContainer(resolveClusterLocation(options).dataDir, words);
      const { runInClusterNetwork } = await import('../../cluster/host/network/run-in-network.ts');
      await runInClusterNetwork({ ...options, ...resolveClusterLocation(options), argv });
    });
}
