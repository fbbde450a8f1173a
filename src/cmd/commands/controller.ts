// `ordinal controller`: its words on the command line. What it does is in ../controller.ts.
import { Command, Option } from 'commander';
import { OPERATOR_NAMES } from '../../api/ordinal/operator-names.ts';
import { DEFAULT_HELPER_IMAGE } from '../../volume-copy/plan/helper-pod.ts';
import { assertGatesExist } from '../feature-gates.ts';
import {
  durationOption,
  gatesOption,
  kindsOption,
  loggerAt,
  logLevelOption,
  nonEmpty,
  versionOption,
  wholeNumber,
} from '../options.ts';

export function controllerCommand(): Command {
  return new Command('controller')
    .description('run the controller for StatefulSets or OrdinalSets against any Kubernetes API')
    .option(
      '--kubeconfig <file>',
      'how to reach the API (default: KUBECONFIG, the account of the pod, ~/.kube/config)',
    )
    .addOption(kindsOption(['statefulset']))
    .addOption(new Option('--operator <name>', 'run this operator instead').choices(OPERATOR_NAMES))
    .option(
      '--metrics-address <host:port>',
      'serve /metrics, /healthz and /readyz on this address',
      nonEmpty,
    )
    .option('--leader-elect', 'work only while holding the lease', false)
    .addOption(
      durationOption('--leader-elect-lease-duration', 'a lease this old may be taken', '15s'),
    )
    .addOption(
      durationOption('--leader-elect-renew-deadline', 'the leader gives up after this', '10s'),
    )
    .addOption(durationOption('--leader-elect-retry-period', 'between two tries', '2s'))
    .addOption(
      new Option('--leader-elect-resource-name <name>', 'name of the lease').default(
        'ordinal-statefulset-controller',
      ),
    )
    .addOption(
      new Option('--leader-elect-resource-namespace <namespace>', 'its namespace').default(
        'kube-system',
      ),
    )
    .addOption(
      new Option('--workers <n>', 'sets synced at once').argParser(wholeNumber(1000)).default(20),
    )
    .option('--guard-image <image>', 'an image of this program, for fenced members', nonEmpty)
    .option(
      '--copy-image <image>',
      'with sh, find and cp, for volumes that get another class',
      nonEmpty,
      DEFAULT_HELPER_IMAGE,
    )
    .addOption(gatesOption())
    .addOption(versionOption())
    .addOption(logLevelOption())
    .action(async (options) => {
      assertGatesExist(options.featureGates, options.emulatedVersion);
      const { controller } = await import('../controller/controller.ts');
      process.exit(await controller(options, loggerAt(options.logLevel)));
    });
}
