// `ordinal install`: its words on the command line. What it does is in ../install.ts.
import { Command } from 'commander';
import type { InstallOptions } from '../controller/install.ts';
import { kindsOption, nonEmpty, operatorsOption, wholeNumber } from '../options.ts';

export function installCommand(): Command {
  return new Command('install')
    .description('print the manifests that run the engine in a cluster, for kubectl apply -f -')
    .requiredOption('--image <image>', 'where the cluster gets the image of this program', nonEmpty)
    .option('-n, --namespace <name>', 'where it runs', nonEmpty, 'ordinal-system')
    .addOption(kindsOption(['ordinalset']))
    .addOption(operatorsOption())
    .option('--replicas <n>', 'how many stand by; one of them works', wholeNumber(100), 2)
    .option('--chart <dir>', 'write a chart for helm instead, to this new folder', nonEmpty)
    .action(async ({ chart, ...options }: InstallOptions & { readonly chart?: string }) => {
      process.stdout.write(await textFor(options, chart), () => process.exit());
    });
}

async function textFor(options: InstallOptions, chart: string | undefined): Promise<string> {
  if (chart === undefined)
    return (await import('../controller/install.ts')).installManifests(options);
  return (await import('../controller/chart.ts')).writeChart(chart, options);
}
