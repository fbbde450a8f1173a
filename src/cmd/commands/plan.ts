// Declares the arguments and options of `ordinal plan`.
import { Command } from 'commander';
import type { ProgramHost } from '../../cluster/host/run-program.ts';
import { addChartOptions } from '../application-options.ts';
import { addClusterOptions, formatOption, nonEmpty } from '../options.ts';

export function planCommand(host?: ProgramHost): Command {
  const command = new Command('plan').description(
    'preview what applying manifests would do to sets and their data',
  );
  addClusterOptions(command)
    .option('-f, --filename <file...>', 'manifest files or folders, or - for standard input')
    .option('-R, --recursive', 'also read the subfolders of folders', false)
    .option('-k, --kustomize <dir>', 'a folder with a kustomization', nonEmpty)
    .option('--release <name>', 'the installed Helm release that --chart upgrades', nonEmpty);
  return addChartOptions(command)
    .option(
      '--config <file>',
      'a file with options and accepted findings (default: .ordinal.yaml, if it exists)',
      nonEmpty,
    )
    .addOption(formatOption())
    .addHelpText(
      'after',
      '\nExits with 2 if the manifests would change anything, and with 1 if they are not valid.',
    )
    .action(async () => {
      const { runPlan } = await import('../explain/plan.ts');
      const exitCode = await runPlan(command);
      if (exitCode === 2) host?.keepCompiledCode();
      process.exit(exitCode);
    });
}
