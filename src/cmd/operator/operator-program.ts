// The command line that every operator has: `ordinalset/program`.
import { Command, InvalidArgumentError } from 'commander';
import { openClusterAsController } from '../../cluster/host/connection/open-cluster.ts';
import { writeProgramImage } from '../../cluster/host/image/program-image.ts';
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { type LogLevel, loggerAt } from '../../core/base/console-logger.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { applyManifests } from '../../core/client/apply-manifests.ts';
import { createOperator } from '../../operator/framework/create-operator.ts';
import {
  definitionsOf,
  type OperatorDefinition,
} from '../../operator/framework/define-operator.ts';
import { manifestText } from '../../operator/framework/manifest-text.ts';
import { operatorChart } from '../../operator/framework/operator-chart.ts';
import {
  operatorManifests,
  type ManifestOptions,
} from '../../operator/framework/operator-manifests.ts';
import { CHART_FOLDER, writeNewFolder } from '../../operator/scaffold/new-folder.ts';
import { projectFiles } from '../../operator/scaffold/project-files.ts';
import { announceChange } from '../chosen-cluster.ts';
import { durationOption, logLevelOption, nonEmpty, wholeNumber, listOption } from '../options.ts';

/**
 * The entry point of an operator: runs its `run`, `manifests`, `chart` or `image` command, and then
 * exits the process.
 *
 * @example
 * ```ts
 * import { controllerFor, defineOperator, statefulSets } from 'ordinalset';
 * import { runOperator } from 'ordinalset/program';
 *
 * const controller = controllerFor(statefulSets, {
 *   reconcile: async (set) => console.log(set.metadata.name, set.status?.readyReplicas),
 * });
 *
 * // `node main.js` runs it, and `node main.js manifests --image IMAGE` prints its manifests.
 * await runOperator(defineOperator({ name: 'readiness-log', controllers: [controller] }));
 * ```
 */
export async function runOperator(operator: OperatorDefinition): Promise<never> {
  const program = new Command(operator.name)
    .addCommand(runCommand(operator), { isDefault: true })
    .addCommand(manifestsCommand(operator))
    .addCommand(chartCommand(operator))
    .addCommand(imageCommand(operator));
  // The system clock's timers do not keep the process alive.
  setInterval(() => {}, 2 ** 30);
  try {
    await program.parseAsync();
  } catch (error) {
    const hint = error instanceof OrdinalError && error.action ? ` (${error.action})` : '';
    process.stderr.write(`${operator.name}: ${errorMessage(error)}${hint}\n`);
    process.exit(1);
  }
  await new Promise((resolve) => process.stdout.write('', resolve));
  process.exit();
}

function namespaceName(text: string): string {
  if (/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(text)) return text;
  throw new InvalidArgumentError(`${JSON.stringify(text)} is not a valid namespace name.`);
}

const namespacesOption = () =>
  listOption(
    '--namespaces <names>',
    'comma-separated namespaces to watch (default: all namespaces)',
    (list) => [...new Set(list.split(',').map(namespaceName))],
  );

interface RunOptions {
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly inCluster?: true;
  readonly namespaces?: string[];
  readonly metricsAddress?: string;
  readonly webhookUrl?: string;
  readonly leaseDuration: number;
  readonly logLevel: LogLevel;
}

function runCommand(operator: OperatorDefinition): Command {
  return new Command('run')
    .description('apply the CRDs and run the operator against the current kubectl context')
    .option(
      '--kubeconfig <file>',
      'path of the kubeconfig file (default: the one that kubectl uses)',
      nonEmpty,
    )
    .option('--context <name>', 'name of the kubeconfig context to use', nonEmpty)
    .addOption(namespacesOption())
    .option(
      '--in-cluster',
      "run in a pod, with leader election and with webhooks behind the operator's Service",
    )
    .addOption(
      durationOption(
        '--lease-duration',
        'how long a standby replica waits before it takes over from a lost leader',
        '15s',
      ),
    )
    .option(
      '--metrics-address <host:port>',
      'address on which to serve /metrics, /healthz and /readyz',
      nonEmpty,
    )
    .option(
      '--webhook-url <url>',
      'URL at which the API server reaches the webhooks on this machine: https://HOST:PORT',
    )
    .addOption(logLevelOption().default('info'))
    .action((options: RunOptions) => run(operator, options));
}

async function run(operator: OperatorDefinition, options: RunOptions): Promise<void> {
  const { inCluster, webhookUrl, leaseDuration: leaseDurationMs, ...rest } = options;
  const { client, connection, namespace } = openClusterAsController({
    ...rest,
    userAgent: operator.name,
  });
  const logger = loggerAt(options.logLevel);
  if (!inCluster) {
    announceChange(`running ${operator.name}`, { connection });
    await applyManifests(client, definitionsOf(operator));
  }
  // Uses the ratios of Kubernetes' default lease timings: 15, 10 and 2 seconds.
  const renewDeadlineMs = (leaseDurationMs * 2) / 3;
  const times = { leaseDurationMs, renewDeadlineMs, retryPeriodMs: renewDeadlineMs / 5 };
  const fromHere = webhookUrl === undefined ? { over: connection } : { url: webhookUrl };
  const running = createOperator({
    ...operator,
    ...rest,
    client,
    connection,
    logger,
    ...(inCluster && { leaderElection: { namespace, ...times } }),
    webhookServer: inCluster ? { namespace } : fromHere,
  });
  logger.info(`${operator.name} is starting`, { server: connection.server });
  await running.run();
}

function installing(command: Command): Command {
  return command
    .requiredOption('--image <image>', 'container image of the operator', nonEmpty)
    .addOption(namespacesOption())
    .option(
      '--replicas <n>',
      'number of replicas; one is the leader and the others stand by',
      wholeNumber(100),
      2,
    );
}

function manifestsCommand(operator: OperatorDefinition): Command {
  return installing(new Command('manifests'))
    .description('print the manifests that install the operator, for kubectl apply -f -')
    .option(
      '-n, --namespace <name>',
      'namespace in which the operator runs',
      namespaceName,
      operator.name,
    )
    .action((options: ManifestOptions) => {
      const home = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: options.namespace } };
      const objects = [home, ...operatorManifests(operator, options)];
      process.stdout.write(manifestText(...objects));
    });
}

const project = () => projectFiles(process.argv[1] ?? '');

function chartCommand(operator: OperatorDefinition): Command {
  return installing(new Command('chart'))
    .description('write a Helm chart that installs the operator')
    .argument('<dir>', 'new or empty directory for the chart', nonEmpty)
    .action((folder: string, options: ManifestOptions) => {
      const { version = '0.1.0' } = project();
      writeNewFolder(folder, operatorChart(operator, { ...options, version }), CHART_FOLDER);
    });
}

function imageCommand({ name }: OperatorDefinition): Command {
  return new Command('image')
    .description(
      "build the operator's image from this machine's Node.js, without a container engine",
    )
    .option(
      '--tag <name>',
      `name and tag of the image (default: ${name} with the version in package.json)`,
      nonEmpty,
    )
    .option('-o, --output <file>', 'path of the image archive to write', nonEmpty, 'image.tar')
    .action((options: { readonly tag?: string; readonly output: string }) => {
      const { version = 'latest', ...program } = project();
      const { output, tag = `${name}:${version}` } = options;
      const bytes = writeProgramImage({ ...program, version, output, tag });
      process.stdout.write(`${output}: ${tag}, ${formatBytes(bytes)}\n`);
    });
}
