// Declares the arguments and options of `ordinal df`.
import { Command } from 'commander';
import type { DfOptions } from '../df.ts';
import { addClusterOptions, outputOption } from '../options.ts';

export function dfCommand(): Command {
  const command = new Command('df').description('show the disk usage of PVCs');
  return addClusterOptions(command)
    .option('-A, --all-namespaces', 'show the PVCs of all namespaces', false)
    .addOption(outputOption())
    .action(async (options: DfOptions) => {
      const { df } = await import('../df.ts');
      await df(options);
      process.exit();
    });
}
