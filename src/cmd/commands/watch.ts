// Declares the arguments and options of `ordinal watch`.
import { Command, Option } from 'commander';
import type { WatchCommandOptions } from '../explain/watch.ts';
import { addClusterOptions } from '../options.ts';

export function watchCommand(): Command {
  const command = new Command('watch')
    .description('describe changes to workloads and pods as they happen')
    .argument(
      '[object...]',
      'watch only this object and its pods, such as sts/web or deploy/api (default: all)',
    );
  const output = new Option('-o, --output <format>', 'output format');
  return addClusterOptions(command)
    .option('-A, --all-namespaces', 'watch all namespaces', false)
    .addOption(output.choices(['text', 'json']).default('text'))
    .action(async (words: string[], options: WatchCommandOptions) => {
      const { watch } = await import('../explain/watch.ts');
      await watch(words, options);
      process.exit();
    });
}
