// Declares the arguments and options of `ordinal apply`.
import { Command } from 'commander';
import type { ApplyCommandOptions } from '../apply/apply.ts';
import { answerOtherOptions } from '../kubectl-command.ts';
import { addClusterOptions, durationOption } from '../options.ts';

export function applyCommand(): Command {
  const command = new Command('apply').description(
    'create or update the objects of manifests, as `kubectl apply` does',
  );
  return answerOtherOptions(addClusterOptions(command))
    .requiredOption(
      '-f, --filename <file...>',
      'manifest files or folders, or - for standard input',
    )
    .option('-R, --recursive', 'also read the subfolders of folders', false)
    .option('--allow-data-loss', 'apply a change although `plan` reports that it loses data', false)
    .option('--wait', 'follow the rollouts, and fail if one is stuck', false)
    .addOption(durationOption('--timeout', 'how long --wait waits', '10m'))
    .action(async (options: ApplyCommandOptions) => {
      const { apply } = await import('../apply/apply.ts');
      await apply(options);
      process.stdout.write('', () => process.exit());
    });
}
