// Declares the arguments and options of `ordinal install`.
import { Command } from 'commander';
import type { InstallOptions } from '../../operator/install/installation.ts';
import {
  kindsOption,
  nonEmpty,
  operatorsOption,
  wholeNumber,
  openshiftOption,
} from '../options.ts';

export function installCommand(): Command {
  return new Command('install')
    .description('print the manifests that install the controller on Kubernetes')
    .requiredOption('--image <image>', 'the image built by `ordinal image controller`', nonEmpty)
    .option('-n, --namespace <name>', 'namespace of the controller', nonEmpty, 'ordinal-system')
    .addOption(kindsOption(['ordinalset']))
    .addOption(operatorsOption())
    .option('--replicas <n>', 'number of controller pods; one is the leader', wholeNumber(100), 2)
    .addOption(openshiftOption())
    .option('--chart <dir>', 'write a Helm chart to this new folder instead', nonEmpty)
    .action(async ({ chart, ...options }: InstallOptions & { readonly chart?: string }) => {
      const { install } = await import('../controller/install.ts');
      process.stdout.write(install(options, chart), () => process.exit());
    });
}
