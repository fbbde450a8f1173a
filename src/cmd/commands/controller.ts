// Declares the arguments and options of `ordinal controller`.
import { Command, Option } from 'commander';
import { assertFeatureGatesExist } from '../../cluster/host/lifecycle/feature-gates.ts';
import { OPERATOR_NAMES } from '../../core/api/ordinal/operator-names.ts';
import { loggerAt } from '../../core/base/console-logger.ts';
import { DEFAULT_HELPER_IMAGE } from '../../core/volume-copy/plan/helper-pod.ts';
import {
  durationOption,
  gatesOption,
  kindsOption,
  logLevelOption,
  nonEmpty,
  openshiftOption,
  versionOption,
  wholeNumber,
} from '../options.ts';

export function controllerCommand(): Command {
  const command = new Command('controller')
    .description('run the StatefulSet or OrdinalSet controller in this process')
    .option(
      '--kubeconfig <file>',
      "kubeconfig file (default: $KUBECONFIG, the pod's ServiceAccount, or ~/.kube/config)",
    )
    .addOption(kindsOption(['statefulset']))
    .addOption(
      new Option(
        '--operator <name>',
        'run this database operator instead of the controller',
      ).choices(OPERATOR_NAMES),
    )
    .option(
      '--metrics-address <host:port>',
      'serve /metrics, /healthz and /readyz on this address',
      nonEmpty,
    );
  return addLeaderElectionOptions(command)
    .addOption(
      new Option('--workers <n>', 'number of sets that are reconciled concurrently')
        .argParser(wholeNumber(1000))
        .default(20),
    )
    .option('--guard-image <image>', 'Ordinal image for the fencing sidecar', nonEmpty)
    .option(
      '--copy-image <image>',
      'image of the helper pods that migrate volumes to another StorageClass; it needs sh, find and cp',
      nonEmpty,
      DEFAULT_HELPER_IMAGE,
    )
    .addOption(openshiftOption())
    .addOption(gatesOption())
    .addOption(versionOption())
    .addOption(logLevelOption())
    .action(async (options) => {
      assertFeatureGatesExist(options.featureGates, options.emulatedVersion);
      const { controller } = await import('../controller/controller.ts');
      process.exit(await controller(options, loggerAt(options.logLevel)));
    });
}

function addLeaderElectionOptions(command: Command): Command {
  return command
    .option(
      '--leader-elect',
      'use leader election, so that only one of several controllers is active',
      false,
    )
    .addOption(
      durationOption(
        '--leader-elect-lease-duration',
        'how long a standby waits before it takes over a Lease that is not renewed',
        '15s',
      ),
    )
    .addOption(
      durationOption(
        '--leader-elect-renew-deadline',
        'how long the leader tries to renew its Lease before it exits',
        '10s',
      ),
    )
    .addOption(
      durationOption(
        '--leader-elect-retry-period',
        'interval between attempts to acquire or renew the Lease',
        '2s',
      ),
    )
    .addOption(
      new Option('--leader-elect-resource-name <name>', 'name of the Lease').default(
        'ordinal-statefulset-controller',
      ),
    )
    .addOption(
      new Option('--leader-elect-resource-namespace <namespace>', 'namespace of the Lease').default(
        'kube-system',
      ),
    );
}
