// Declares the arguments and options of `ordinal logs`.
import { Option, type Command } from 'commander';
import {
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';
import {
  containerOption,
  exitAfterOutput,
  KubectlCommand,
  selectorOption,
} from '../kubectl-command.ts';
import type { PodLogOptions } from '../objects/pod-logs.ts';
import { dataDirOption, nameOption, wholeNumber } from '../options.ts';

type LogOptions = ClusterLocationOptions & PodLogOptions;

const OF_POD = ['kubeconfig', 'context', 'namespace', 'container', 'previous'];
const OF_SERVER = ['name', 'dataDir'];
/** kubectl's value of `--tail` for the whole log. */
const ALL_LINES = -1;

export function logsCommand(): Command {
  const lines = (text: string) =>
    text === `${ALL_LINES}` ? ALL_LINES : wholeNumber(1_000_000_000)(text);
  return new KubectlCommand('logs')
    .description("print the log of a pod, or the embedded cluster's server log")
    .argument(
      '[pod]',
      'a pod, or a workload such as sts/web; without it or -l, the server log of a cluster that was started with --detach',
    )
    .addOption(containerOption())
    .addOption(selectorOption())
    .option('-f, --follow', 'keep printing new lines', false)
    .addOption(new Option('--tail <n>', 'print only the last n lines').argParser(lines))
    .option('-p, --previous', 'print the log of the container before its last restart')
    .addOption(nameOption())
    .addOption(dataDirOption())
    .action(
      async (
        pod: string | undefined,
        { tail = ALL_LINES, ...rest }: LogOptions,
        command: Command,
      ) => {
        const options = tail === ALL_LINES ? rest : { ...rest, tail };
        const isGiven = (name: string) => command.getOptionValueSource(name) === 'cli';
        const { selector } = options;
        if (pod === undefined && selector === undefined) {
          if (OF_POD.some(isGiven)) command.error('error: these options need the name of a pod');
          return await printServerLog(options);
        }
        if (OF_SERVER.some(isGiven))
          command.error('error: choose the cluster of a pod with --context or --kubeconfig');
        if (selector !== undefined && (pod !== undefined || selector.trim() === ''))
          command.error('error: give either the name of a pod, or -l with a label');
        const { printPodLog, printSelectedLogs } = await import('../objects/pod-logs.ts');
        await (pod === undefined
          ? printSelectedLogs(selector ?? '', options)
          : printPodLog(pod, options));
        await exitAfterOutput();
      },
    );
}

async function printServerLog(options: LogOptions): Promise<never> {
  const { showLogsInContainer } = await import('../../cluster/host/container/run-in-container.ts');
  await showLogsInContainer(resolveClusterLocation(options).dataDir, options);
  const { logs } = await import('../../cluster/host/lifecycle/read-log.ts');
  process.exit(await logs({ ...options, ...resolveClusterLocation(options) }));
}
