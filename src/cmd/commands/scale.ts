// Declares the arguments and options of `ordinal scale`.
import type { Command } from 'commander';
import { dataLossOption, exitAfterOutput, KubectlCommand } from '../kubectl-command.ts';
import type { ScaleOptions } from '../objects/scale.ts';
import { wholeNumber } from '../options.ts';

export function scaleCommand(): Command {
  return new KubectlCommand('scale')
    .description('set the number of replicas, and ask first if that deletes data')
    .argument('<objects...>', 'TYPE NAME..., or TYPE/NAME...')
    .requiredOption('--replicas <n>', 'the new number of replicas', wholeNumber(2 ** 31 - 1))
    .addOption(dataLossOption())
    .action(async (words: string[], options: ScaleOptions) => {
      const { scale } = await import('../objects/scale.ts');
      await scale(words, options);
      await exitAfterOutput();
    });
}
