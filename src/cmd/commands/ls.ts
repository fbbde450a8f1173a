// Declares the arguments and options of `ordinal ls`.
import { Command } from 'commander';
import type { ListedCluster } from '../../cluster/host/lifecycle/list-clusters.ts';
import { textTable } from '../../core/base/pure/text-table.ts';
import { outputOption } from '../options.ts';

export function lsCommand(): Command {
  return new Command('ls')
    .description('list your local clusters')
    .addOption(outputOption())
    .action(async (options: { output: 'text' | 'json' }) => {
      const { listClusters } = await import('../../cluster/host/lifecycle/list-clusters.ts');
      const clusters = await listClusters();
      const text = clusters.length === 0 ? 'no clusters found\n' : table(clusters);
      process.stdout.write(options.output === 'json' ? `${JSON.stringify(clusters)}\n` : text);
      process.exit();
    });
}

function table(clusters: readonly ListedCluster[]): string {
  return textTable([
    ['NAME', 'STATE', 'SERVER', 'NODES', 'DATA'],
    ...clusters.map(({ name, state, server = '-', nodes = '-', dataDir }) => {
      return [name, state, server, `${nodes}`, dataDir];
    }),
  ]);
}
