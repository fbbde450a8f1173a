// `ordinal guard`, which runs beside the containers of fenced members: see set-controller/guard.ts.
import { Command } from 'commander';
import type { GuardOptions } from '../../operator/install/fencing/guard.ts';
import { durationOption, wholeNumber } from '../options.ts';

export function guardCommand(): Command {
  return new Command('guard')
    .addOption(durationOption('--lease-duration', 'duration of the member Lease', '30s'))
    .requiredOption(
      '--port <port>',
      'port that is open while the Lease is held',
      wholeNumber(65_535),
    )
    .action(async (options: GuardOptions) => {
      const { guard } = await import('../../operator/install/fencing/guard.ts');
      process.exit(await guard(options));
    });
}
