// Declares the arguments and options of `ordinal logs`.
import { Command, Option } from 'commander';
import { dataDirOption, nameOption, wholeNumber } from '../options.ts';
import {
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';

export function logsCommand(): Command {
  return new Command('logs')
    .description('print the server log of a cluster that was started with --detach')
    .addOption(nameOption())
    .addOption(dataDirOption())
    .option('-f, --follow', 'keep printing new lines', false)
    .addOption(
      new Option('--tail <n>', 'print only the last n lines').argParser(wholeNumber(1_000_000_000)),
    )
    .action(async (options: ClusterLocationOptions & { follow: boolean; tail?: number }) => {
      const { showLogsInContainer } =
        await import('../../cluster/host/container/run-in-container.ts');
      await showLogsInContainer(resolveClusterLocation(options).dataDir, options);
      const { logs } = await import('../../cluster/host/lifecycle/read-log.ts');
      process.exit(await logs({ ...options, ...resolveClusterLocation(options) }));
    });
}
