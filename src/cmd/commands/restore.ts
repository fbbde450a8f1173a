// Declares the arguments and options of `ordinal restore`.
import { Command, Option } from 'commander';
import type { RestoreCommandOptions } from '../restore.ts';
import {
  addClusterOptions,
  addHelperOptions,
  nonEmpty,
  repeatable,
  wholeNumber,
} from '../options.ts';
import { backupCount } from './backup.ts';

/** As in Kubernetes: an int32. */
const ORDINAL_MAX = 2 ** 31 - 1;
const RESTORE_OPTIONS = ['ordinal', 'newName', 'ignorePlacement'];

export function restoreCommand(): Command {
  const command = new Command('restore')
    .description('restore missing objects and volumes from a backup')
    .argument(
      '<source>',
      'a target of `ordinal backup`, for its latest backup, or one backup in it',
    )
    .argument('[set]', 'sts/web, oset/web or mongodb/shop (default: everything in the backup)');
  return addHelperOptions(addClusterOptions(command))
    .addOption(
      new Option('--ordinal <n>', 'replace the data of this member in place').argParser(
        wholeNumber(ORDINAL_MAX),
      ),
    )
    .option('--new-name <name>', 'give the set, and the objects named after it, another name')
    .option(
      '--identity <file>',
      'decrypt the backup with the age private keys in this file; can be repeated',
      repeatable,
    )
    .option('--new-namespace <name>', 'restore into another namespace')
    .option(
      '--ignore-placement',
      'fill volumes on any node, even if the members cannot be scheduled there',
    )
    .addOption(
      new Option('--list', 'list the backups in the source').conflicts([
        ...RESTORE_OPTIONS,
        'plan',
        'verify',
        'newNamespace',
      ]),
    )
    .addOption(
      new Option('--plan', 'show what would be created, and change nothing').conflicts('verify'),
    )
    .addOption(
      new Option(
        '--verify',
        'start a copy of the set in an isolated scratch namespace, wait until it is ready, and delete it',
      ).conflicts(RESTORE_OPTIONS),
    )
    .option(
      '--run <command>',
      'with --verify: a shell command that must succeed in every member',
      nonEmpty,
    )
    .option(
      '--keep <n>',
      'with --verify: if it succeeds, delete all but the last n backups of the set',
      backupCount,
    )
    .option(
      '--without-isolation',
      'with --verify: start the copy even if it could reach the original',
    )
    .action(async (source: string, set: string | undefined, options: RestoreCommandOptions) => {
      const { restoreFrom } = await import('../restore.ts');
      const { explainForbidden } = await import('../forbidden.ts');
      await restoreFrom(source, set, options).catch(explainForbidden);
      process.exit();
    });
}
