// Declares the arguments and options of `ordinal plan`.
import { Command, Option } from 'commander';
import { addClusterOptions, formatOption } from '../options.ts';
import type { PlanCommandOptions } from '../explain/plan.ts';

export function planCommand(): Command {
  const command = new Command('plan').description(
    'preview what applying manifests would do to sets and their data',
  );
  return addClusterOptions(command)
    .addOption(
      new Option(
        '-f, --filename <file...>',
        'manifest files or folders, or - for standard input',
      ).makeOptionMandatory(),
    )
    .option('-R, --recursive', 'also read the subfolders of folders', false)
    .addOption(formatOption())
    .addHelpText(
      'after',
      '\nExits with 2 if the manifests would change anything, and with 1 if they are not valid.',
    )
    .action(async (options: PlanCommandOptions) => {
      const { plan } = await import('../explain/plan.ts');
      process.exit(await plan(options));
    });
}
