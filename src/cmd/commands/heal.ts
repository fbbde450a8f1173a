// Declares the arguments and options of `ordinal heal`.
import { Command } from 'commander';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { addClusterOptions } from '../options.ts';

export function healCommand(): Command {
  const command = new Command('heal')
    .alias('mend')
    .description('remove faults that `ordinal break` injected')
    .argument(
      '[object...]',
      'the objects, such as node/ordinal-1, pod/web-1 or pvc/data-web-1 (default: all faults)',
    );
  return addClusterOptions(command).action(async (words: string[], options: ClusterOptions) => {
    const { healObjects } = await import('../breakage.ts');
    await healObjects(words, options);
    process.exit();
  });
}
