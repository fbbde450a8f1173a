// The command line that every operator has: `ordinalset/program`.
import { Command, InvalidArgumentError, Option } from 'commander';
import { errorMessage, OrdinalError } from '../../base/errors.ts';
import { applyManifests } from '../../host/cluster/apply-manifests.ts';
import { openCluster } from '../../host/cluster/open-cluster.ts';
import type { LogLevel } from '../../host/console-logger.ts';
import { writeProgramImage } from '../../host/image/program-image.ts';
import { createOperator } from '../../operator/create-operator.ts';
import { definitionsOf, type OperatorDefinition } from '../../operator/define-operator.ts';
import { manifestText } from '../../operator/manifest-text.ts';
import { operatorChart } from '../../operator/operator-chart.ts';
import { operatorManifests, type ManifestOptions } from '../../operator/operator-manifests.ts';
import { durationOption, logLevelOption, loggerAt, nonEmpty, wholeNumber } from '../options.ts';
import { CHART_FOLDER, writeNewFolder } from './new-folder.ts';
import { projectFiles } from './project-files.ts';

/**
 * All that the main file of an operator does: the commands `run`, `manifests`, `chart` and `image`.
 * Ends the process.
 */
export async function runOperator(operator: OperatorDefinition): Promise<never> {
  const program = new Command(operator.name)
    .addCommand(runCommand(operator), { isDefault: true })
    .addCommand(manifestsCommand(operator))
    .addCommand(chartCommand(operator))
    .addCommand(imageCommand(operator));
  // Timers of ours don't keep a process alive.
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
  throw new InvalidArgumentError(`${JSON.stringify(text)} is no name of a namespace.`);
}

const namespacesOption = () =>
  new Option('--namespaces <names>', 'work in these only, such as a,b (default: in all)').argParser(
    (text) => text.split(',').map(namespaceName),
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
    .description('apply the definitions and work, against the cluster of kubectl')
    .option('--kubeconfig <file>', 'instead of the one that kubectl finds', nonEmpty)
    .option('--context <name>', 'of the kubeconfig', nonEmpty)
    .addOption(namespacesOption())
    .option('--in-cluster', 'as its manifests run it: with a lease, webhooks behind its Service')
    .addOption(durationOption('--lease-duration', 'until another takes over', '15s'))
    .option('--metrics-address <host:port>', 'serve /metrics, /healthz and /readyz', nonEmpty)
    .option('--webhook-url <url>', 'how the cluster reaches this machine: https://HOST:PORT')
    .addOption(logLevelOption().default('info'))
    .action((options: RunOptions) => run(operator, options));
}

async function run(operator: OperatorDefinition, options: RunOptions): Promise<void> {
  const { inCluster, webhookUrl, leaseDuration: leaseDurationMs, ...rest } = options;
  const { client, connection, namespace } = openCluster({ ...rest, userAgent: operator.name });
  const logger = loggerAt(options.logLevel);
  const definitions = definitionsOf(operator).map(
    (definition) => `---\n${manifestText(definition)}`,
  );
  if (!inCluster) await applyManifests(client, definitions);
  // In the proportions of Kubernetes' own: 15, 10 and 2 seconds.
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
  logger.info(`${operator.name} starts`, { server: connection.server });
  await running.run();
}

function installing(command: Command): Command {
  return command
    .requiredOption('--image <image>', 'where the cluster gets the image of this program', nonEmpty)
    .addOption(namespacesOption())
    .option('--replicas <n>', 'how many stand by; one of them works', wholeNumber(100), 2);
}

function manifestsCommand(operator: OperatorDefinition): Command {
  return installing(new Command('manifests'))
    .description('print what runs it in a cluster, for kubectl apply -f -')
    .option('-n, --namespace <name>', 'where it runs', namespaceName, operator.name)
    .action((options: ManifestOptions) => {
      const home = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: options.namespace } };
      const objects = [home, ...operatorManifests(operator, options)];
      process.stdout.write(manifestText(...objects));
    });
}

const project = () => projectFiles(process.argv[1] ?? '');

function chartCommand(operator: OperatorDefinition): Command {
  return installing(new Command('chart'))
    .description('write the same as a chart for helm')
    .argument('<dir>', 'a new folder', nonEmpty)
    .action((folder: string, options: ManifestOptions) => {
      const { version = '0.1.0' } = project();
      writeNewFolder(folder, operatorChart(operator, { ...options, version }), CHART_FOLDER);
    });
}

function imageCommand({ name }: OperatorDefinition): Command {
  return new Command('image')
    .description("write its image, made of this machine's Node.js, without a container engine")
    .option('--tag <name>', `default: ${name} and the version of package.json`, nonEmpty)
    .option('--output <file>', 'the archive', nonEmpty, 'image.tar')
    .action((options: { readonly tag?: string; readonly output: string }) => {
      const { version = 'latest', ...program } = project();
      const { output, tag = `${name}:${version}` } = options;
      const bytes = writeProgramImage({ ...program, version, output, tag });
      process.stdout.write(`${output}: ${tag}, ${(bytes / 1e6).toFixed(0)} MB\n`);
    });
}
