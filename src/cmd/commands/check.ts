// Declares the options of `ordinal check`.
import { Command, InvalidArgumentError, Option } from 'commander';
import { WORKLOAD_NAMES } from '../../tools/catalog/plan/workload-names.ts';
import { SCENARIO_NAMES } from '../../tools/check/plan/report.ts';
import { addApplicationOptions } from '../application-options.ts';
import {
  baseImageOption,
  duration,
  engineOption,
  KUBECONFIG_HELP,
  nonEmpty,
  outputOption,
  repeatable,
  wholeNumber,
} from '../options.ts';
import { addRepositoryOptions } from '../repository-options.ts';

const NODES_MAX = 20;
const CLUSTERS_MAX = 32;
const SEED_MAX = 2 ** 31 - 1;

function scenarioNames(text: string, earlier: readonly string[] = []): string[] {
  const names = text.split(/[\s,]+/).filter(Boolean);
  if (names.length > 0 && names.every((name) => SCENARIO_NAMES.some((known) => known === name))) {
    return [...earlier, ...names];
  }
  throw new InvalidArgumentError(`must be a comma-separated list of ${SCENARIO_NAMES.join(', ')}`);
}

function nodeCount(text: string): number {
  if (/^\d+$/.test(text) && Number(text) >= 2 && Number(text) <= NODES_MAX) return Number(text);
  throw new InvalidArgumentError(`must be a whole number from 2 to ${NODES_MAX}`);
}

function clusterCount(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= CLUSTERS_MAX) return Number(text);
  throw new InvalidArgumentError(`must be a whole number from 1 to ${CLUSTERS_MAX}`);
}

function secretKey(text: string): string {
  if (/^[^/\s]+\/[^/\s]+$/.test(text)) return text;
  throw new InvalidArgumentError(
    'must be the name of a Secret and one of its keys, such as db/password',
  );
}

const choice = (flags: string, description: string, choices: readonly string[]) =>
  new Option(flags, description).choices(choices);

function addStepOptions(command: Command): void {
  addApplicationOptions(command)
    .option(
      '--setup <command>',
      'a shell command or manifests that prepare the cluster, such as an operator',
      nonEmpty,
    )
    .option(
      '--post-install <command>',
      'a shell command that initializes the application once its first pods run',
      nonEmpty,
    )
    .option(
      '--after-restart <command>',
      'a shell command that runs whenever the pod $POD has started, such as unsealing',
      nonEmpty,
    );
}

function addWorkloadOptions(command: Command): void {
  const workloads = [...WORKLOAD_NAMES, 'files', 'none'];
  command
    .optionsGroup('The workload:')
    .addOption(
      choice('--workload <name>', 'the workload (default: detected for each store)', workloads),
    )
    .option('--user <name>', 'the user with which the workload logs in', nonEmpty)
    .option('--password <password>', 'its password', nonEmpty)
    .option(
      '--password-secret <name/key>',
      'the Secret and the key that have its password',
      secretKey,
    )
    .option(
      '--write <command>',
      'a shell command that stores $ID, and exits with 0 if that was acknowledged',
      nonEmpty,
    )
    .option(
      '--read <command>',
      'a shell command that prints the stored IDs, one per line',
      nonEmpty,
    )
    .option(
      '--client-image <name>',
      "image in which --write and --read run (default: the first member's)",
      nonEmpty,
    )
    .option('--max-downtime <duration>', 'fail if no write succeeds for longer than this', duration)
    .option(
      '--max-loss <duration>',
      'accept the loss of the writes of this long before a fault',
      duration,
    );
}

function addScenarioOptions(command: Command): void {
  command
    .optionsGroup('The scenarios:')
    .option(
      '--only <names>',
      `run only these scenarios: ${SCENARIO_NAMES.join(', ')}`,
      scenarioNames,
    )
    .option('--skip <names>', 'do not run these scenarios', scenarioNames)
    .option(
      '--explore <duration>',
      'search this long with random schedules of overlapping faults, and shrink one that fails',
      duration,
    )
    .option('--seed <n>', 'the seed of --explore (default: a random one)', wholeNumber(SEED_MAX))
    .option('--replay <file>', 'run a schedule that --explore has saved', nonEmpty)
    .option(
      '--timeout <duration>',
      'how long a member may take to become ready, and a Helm hook to finish (default: 1m plus three times the first start, and 5m for a hook)',
      duration,
    )
    .option(
      '--outage <duration>',
      'how long a node stays away, or a leader is paused (default: until writes succeed again, for at most 20s or --max-downtime)',
      duration,
    )
    .option(
      '--not-data <pattern>',
      'files or folders that may be lost, or be outside the PVCs; can be repeated',
      repeatable,
    )
    .option(
      '--dry-run',
      'only print the stores, their workloads and the source of their credentials',
    );
}

function addClusterOptions(command: Command): void {
  command
    .optionsGroup('The cluster:')
    .option('--nodes <n>', 'number of nodes (default: 3)', nodeCount)
    .addOption(
      choice(
        '--images <source>',
        'pull images from registries, or run only programs of this machine (host)',
        ['registry', 'host'],
      ).env('ORDINAL_IMAGES'),
    )
    .addOption(engineOption('run the cluster in a container of this engine'))
    .addOption(baseImageOption())
    .option(
      '--parallel <n>',
      'how many clusters run at a time (default: by the cores and the memory, for an application that starts quickly)',
      clusterCount,
    )
    .option(
      '--context <name>',
      'run on this cluster of your kubeconfig, in namespaces that the check creates and deletes',
      nonEmpty,
    )
    .option('--kubeconfig <file>', `with --context: ${KUBECONFIG_HELP}`, nonEmpty)
    .option(
      '--allow-cluster-scoped',
      'with --context: let the application create cluster-scoped objects',
    )
    .option('--keep', 'keep the cluster of the first scenario that fails, or else of the last one');
}

export function checkCommand(): Command {
  const command = new Command('check').description(
    'test whether an application keeps its data through restarts, crashes and outages',
  );
  addStepOptions(command);
  command
    .optionsGroup('The repository (instead of -f, -k and --chart):')
    .option(
      '--app <name>',
      'an application of this GitOps repository, as `ordinal lint` names it',
      nonEmpty,
    );
  addRepositoryOptions(command);
  addWorkloadOptions(command);
  addScenarioOptions(command);
  addClusterOptions(command);
  command
    .optionsGroup('Options:')
    .option(
      '--config <file>',
      'a file with options and accepted findings (default: .ordinal.yaml, if it exists)',
      nonEmpty,
    )
    .addOption(outputOption())
    .option('--junit <file>', 'also write the report as JUnit XML', nonEmpty)
    .option('--html <file>', 'also write the report as a web page with timelines', nonEmpty)
    .option('--save-history <file>', 'also write all that was recorded, as JSON', nonEmpty)
    .option(
      '--from-history <file>',
      'run nothing, and compute the report from a saved history',
      nonEmpty,
    )
    .addHelpText(
      'after',
      '\nExits with 1 if a scenario failed, and with 2 if the check could not be made or has not verified the data of a store.',
    );
  return command
    .allowExcessArguments()
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
    .action(async () => {
      const { check } = await import('../check/check.ts');
      const exitCode = await check(command);
      process.stdout.write('', () => process.exit(exitCode));
    });
}
