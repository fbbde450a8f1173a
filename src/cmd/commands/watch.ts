// `ordinal watch`: its words on the command line. What it does is in ../explain/watch.ts.
import { Command, Option } from 'commander';
import type { WatchCommandOptions } from '../explain/watch.ts';
import { addClusterOptions } from '../options.ts';

export function watchCommand(): Command {
  const command = new Command('watch')
    .description('tell in words what happens while it happens, on any cluster')
    .argument('[object...]', 'sts/web, deploy/api, …: only this and its pods (default: all)');
  const output = new Option('-o, --output <format>', 'form of what is printed');
  return addClusterOptions(command)
    .option('-A, --all-namespaces', 'in all namespaces', false)
    .addOption(output.choices(['text', 'json']).default('text'))
    .action(async (words: string[], options: WatchCommandOptions) => {
      const { watch } = await import('../explain/watch.ts');
      await watch(words, options);
      process.exit();
    });
}
