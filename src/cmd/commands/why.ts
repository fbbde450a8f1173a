// Declares the arguments and options of `ordinal why`.
import { Command } from 'commander';
import type { WhyCommandOptions } from '../explain/why.ts';
import { addClusterOptions, formatOption } from '../options.ts';

export function whyCommand(): Command {
  const command = new Command('why')
    .description('explain why an object is not ready or a rollout is stuck')
    .argument(
      '[object...]',
      'the object to explain, such as sts/web, deploy/api or node/a (default: all problems)',
    );
  return addClusterOptions(command)
    .option('-A, --all-namespaces', 'check all namespaces', false)
    .option(
      '--to <server>',
      'show which NetworkPolicies allow or deny a connection to this destination, such as svc/db:5432',
    )
    .option(
      '--to-namespace <name>',
      "namespace of the destination of --to (default: the pod's namespace)",
    )
    .option('-w, --watch', 'print the explanation again whenever it changes', false)
    .addOption(formatOption())
    .action(async (words: string[], options: WhyCommandOptions) => {
      const { why } = await import('../explain/why.ts');
      await why(words, options);
      process.exit();
    });
}
