// Declares the arguments and options of `ordinal kubeconfig`.
import { readFileSync } from 'node:fs';
import { Command, InvalidArgumentError, Option } from 'commander';
import {
  kubeconfigWithServerAddress,
  isAddress,
} from '../../cluster/host/container/addressed-kubeconfig.ts';
import { dataDirectory } from '../../cluster/host/directory/data-directory.ts';
import {
  clusterLocationArguments,
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';
import { OrdinalError, systemErrorCode } from '../../core/base/errors.ts';
import { quotedOrdinal } from '../../core/shell/printed-commands.ts';
import { dataDirOption, nameOption } from '../options.ts';

export function kubeconfigCommand(): Command {
  return new Command('kubeconfig')
    .description('print the kubeconfig of a cluster')
    .addOption(nameOption())
    .addOption(dataDirOption())
    .addOption(
      new Option(
        '--server <host:port>',
        'API server address to write into it, such as a published port',
      )
        .argParser(address)
        .env('ORDINAL_SERVER'),
    )
    .action(({ server, ...place }: ClusterLocationOptions & { server?: string }) => {
      const own = readKubeconfig(resolveClusterLocation(place).dataDir);
      const text = server === undefined ? own : kubeconfigWithServerAddress(own, server);
      process.stdout.write(text, () => process.exit());
    });
}

function address(text: string): string {
  const bare = text.replace(/^https:\/\//, '');
  if (isAddress(bare)) return bare;
  throw new InvalidArgumentError('must be HOST:PORT');
}

function readKubeconfig(dataDir: string): string {
  const { root, kubeconfig } = dataDirectory(dataDir);
  try {
    return readFileSync(kubeconfig, 'utf8');
  } catch (cause) {
    if (systemErrorCode(cause) !== 'ENOENT') throw cause;
    throw new OrdinalError('ORD_KUBECONFIG', `there is no cluster in ${root} yet`, {
      action: `start one: ${quotedOrdinal('up', '--detach', ...clusterLocationArguments(root))}`,
    });
  }
}
