// Declares `ordinal see-root-cluster`, which only `sudo ordinal up` calls.
import { text } from 'node:stream/consumers';
import { Command } from 'commander';

export function seeRootClusterCommand(): Command {
  return new Command('see-root-cluster').action(async () => {
    const { registerRootCluster } = await import('../../cluster/host/lifecycle/sudo-handover.ts');
    const seen = await registerRootCluster(await text(process.stdin));
    process.stdout.write(JSON.stringify(seen), () => process.exit());
  });
}
