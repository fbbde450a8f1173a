// `ordinal restore`: its words on the command line. What it does is in ../restore.ts.
import { Command, Option } from 'commander';
import type { RestoreCommandOptions } from '../restore.ts';
import { addClusterOptions, addHelperOptions, wholeNumber } from '../options.ts';

/** As in Kubernetes: an int32. */
const ORDINAL_MAX = 2 ** 31 - 1;

export function restoreCommand(): Command {
  const command = new Command('restore')
    .description('restore missing objects and volumes from a backup')
    .argument('<source>', 'where backups are, for the last one, or one of them')
    .argument('[set]', 'a StatefulSet with all that belongs to it (default: all of the backup)');
  return addHelperOptions(addClusterOptions(command))
    .addOption(
      new Option('--ordinal <n>', 'only the data of this member, in place').argParser(
        wholeNumber(ORDINAL_MAX),
      ),
    )
    .option('--new-name <name>', 'another name for the StatefulSet and what has its name')
    .option('--new-namespace <name>', 'another namespace')
    .option(
      '--ignore-placement',
      'fill volumes on any node, even if the members cannot be scheduled there',
    )
    .action(async (source: string, set: string | undefined, options: RestoreCommandOptions) => {
      const { restoreFrom } = await import('../restore.ts');
      await restoreFrom(source, set, options);
      process.exit();
    });
}
