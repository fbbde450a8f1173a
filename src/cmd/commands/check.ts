// Declares the options of `ordinal check`.
import { Command, InvalidArgumentError, Option } from 'commander';
import { SCENARIO_NAMES } from '../../check/plan/report.ts';
import { WORKLOAD_NAMES } from '../../check/plan/workloads.ts';
import {
  baseImageOption,
  duration,
  engineOption,
  nonEmpty,
  outputOption,
  repeatable,
} from '../options.ts';

const NODES_MAX = 20;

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

const choice = (flags: string, description: string, choices: readonly string[]) =>
  new Option(flags, description).choices(choices);

function addApplicationOptions(command: Command): void {
  command
    .optionsGroup('The application:')
    .option(
      '-f, --filename <path>',
      'manifests: a file, a folder, or - for standard input; can be repeated',
      repeatable,
    )
    .option('-R, --recursive', 'also read the subfolders of -f')
    .option('-k, --kustomize <dir>', 'a folder with a kustomization', nonEmpty)
    .option('--chart <chart>', 'a Helm chart, which helm from the PATH installs', nonEmpty)
    .option('--values <file>', 'values of the chart; can be repeated', repeatable)
    .option('--set <key=value>', 'a value of the chart; can be repeated', repeatable)
    .option('--release <name>', 'name of the Helm release (default: check)', nonEmpty)
    .option('-n, --namespace <name>', 'namespace to install into (default: default)', nonEmpty)
    .option(
      '--previous <path>',
      'the chart, kustomization or manifests from which `upgrade` starts',
      nonEmpty,
    )
    .option(
      '--setup <command>',
      'a shell command or manifests that prepare the cluster, such as an operator',
      nonEmpty,
    );
}

function addScenarioOptions(command: Command): void {
  command
    .optionsGroup('The workload:')
    .addOption(choice('--workload <name>', 'a built-in workload', WORKLOAD_NAMES))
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
      "image of the client pod (default: the first member's)",
      nonEmpty,
    )
    .option('--max-downtime <duration>', 'fail if no write succeeds for longer than this', duration)
    .optionsGroup('The scenarios:')
    .option(
      '--only <names>',
      `run only these scenarios: ${SCENARIO_NAMES.join(', ')}`,
      scenarioNames,
    )
    .option('--skip <names>', 'do not run these scenarios', scenarioNames)
    .option(
      '--timeout <duration>',
      'how long a member may take to become ready (default: 1m plus three times the first start)',
      duration,
    )
    .option(
      '--outage <duration>',
      'how long a node stays away (default: until writes succeed again, up to 20s)',
      duration,
    )
    .option(
      '--not-data <pattern>',
      'files or folders that may be outside the PVCs; can be repeated',
      repeatable,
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
    .option('--keep', 'keep the cluster of the first scenario that fails, or else of the last one');
}

export function checkCommand(): Command {
  const command = new Command('check').description(
    'test whether an application keeps its data through restarts, crashes and outages',
  );
  addApplicationOptions(command);
  addScenarioOptions(command);
  addClusterOptions(command);
  command
    .optionsGroup('Options:')
    .option(
      '--config <file>',
      'a file with options (default: ordinal-check.yaml, if it exists)',
      nonEmpty,
    )
    .addOption(outputOption())
    .option('--junit <file>', 'also write the report as JUnit XML', nonEmpty)
    .option('--html <file>', 'also write the report as a web page with timelines', nonEmpty)
    .addHelpText(
      'after',
      '\nExits with 1 if a scenario failed, and with 2 if the check could not be made.',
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
