// `ordinal why`: its words on the command line. What it does is in ../explain/why.ts.
import { Command } from 'commander';
import { addClusterOptions, formatOption } from '../options.ts';
import type { WhyCommandOptions } from '../explain/why.ts';

export function whyCommand(): Command {
  const command = new Command('why')
    .description('say what is wrong and what it waits for, on any cluster')
    .argument(
      '[object...]',
      'sts/web, deploy/api, svc/web, node/a, … (default: all that is wrong)',
    );
  return addClusterOptions(command)
    .option('-A, --all-namespaces', 'in all namespaces', false)
    .option('--to <server>', 'which policies let the pod connect to svc/db:5432, or stop it')
    .option('--to-namespace <name>', "namespace of that server (default: the pod's)")
    .option('-w, --watch', 'say it again whenever it changes', false)
    .addOption(formatOption())
    .action(async (words: string[], options: WhyCommandOptions) => {
      const { why } = await import('../explain/why.ts');
      await why(words, options);
      process.exit();
    });
}
