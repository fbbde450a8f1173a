// Declares `ordinal drain`, which only `ordinal down` calls.
import { Command } from 'commander';
import { dataDirOption } from '../options.ts';

export function drainCommand(): Command {
  return new Command('drain')
    .addOption(dataDirOption())
    .option('--now', 'without grace periods', false)
    .action(async (options: { dataDir: string; now: boolean }) => {
      const { drainCommand: drain } = await import('../../cluster/host/lifecycle/drain.ts');
      await drain(options.dataDir, options.now);
      process.exit();
    });
}
