// Declares the arguments and options of `ordinal uninstall`.
import { Command } from 'commander';
import { systemClock } from '../../core/base/clock.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { announceChange } from '../chosen-cluster.ts';
import { durationOption, KUBECONFIG_HELP, nonEmpty } from '../options.ts';

interface Options extends ClusterOptions {
  readonly crds: boolean;
  readonly timeout: number;
}

export function uninstallCommand(): Command {
  return new Command('uninstall')
    .description('remove the controller and the operators; sets keep running')
    .option('--kubeconfig <file>', KUBECONFIG_HELP)
    .option('--context <name>', 'kubeconfig context to use (default: the current context)')
    .option('-n, --namespace <name>', 'namespace of the controller (default: detected)', nonEmpty)
    .option('--crds', 'also remove the CRDs; fails if objects of their kinds exist', false)
    .addOption(durationOption('--timeout', 'how long to wait for the deletions', '2m'))
    .action(async (options: Options) => {
      const { openCluster } = await import('../../cluster/host/connection/open-cluster.ts');
      const { uninstall } = await import('../../operator/install/uninstall.ts');
      const { namespace, crds, timeout: timeoutMs } = options;
      let summary = 'Found nothing to remove.';
      const cluster = openCluster(options);
      announceChange('uninstalling the controller', cluster);
      await uninstall({
        client: cluster.client,
        clock: systemClock,
        namespace,
        crds,
        timeoutMs,
        onDeleted({ kind, metadata }) {
          process.stdout.write(`deleted ${kind} ${metadata.name}\n`);
          summary = crds ? 'The namespace was kept.' : KEPT;
        },
      });
      process.stdout.write(`${summary}\n`, () => process.exit());
    });
}

const KEPT =
  'CRDs, sets, pods and PVCs were kept. ' +
  'Until the controller is installed again, lost pods are not replaced, the status of sets is ' +
  'not updated, and PodDisruptionBudgets named NAME-ordinal-leader block drains.';
