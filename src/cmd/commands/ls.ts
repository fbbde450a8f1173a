// `ordinal ls`: its words on the command line. What it does is in ../ls.ts.
import { Command } from 'commander';
import { outputOption } from '../options.ts';

export function lsCommand(): Command {
  return new Command('ls')
    .description('list your local clusters')
    .addOption(outputOption())
    .action(async (options: { output: 'text' | 'json' }) => {
      const { ls } = await import('../../host/lifecycle/list-clusters.ts');
      await ls(options);
      process.exit();
    });
}
