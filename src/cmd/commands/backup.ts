// Declares the arguments and options of `ordinal backup`.
import { Command, InvalidArgumentError, Option } from 'commander';
import type { BackupCommandOptions } from '../backup.ts';
import { addClusterOptions, addHelperOptions, repeatable } from '../options.ts';

export function backupCommand(): Command {
  const command = new Command('backup')
    .description('back up a set or the whole cluster, with the data of its PVCs')
    .argument('<target>', 'a file, a folder, or s3://bucket/prefix')
    .argument(
      '[set]',
      'sts/web, oset/web or mongodb/shop, with the objects that it needs (default: the whole cluster)',
    );
  return addHelperOptions(addClusterOptions(command))
    .option(
      '--without-snapshots',
      'stop one member at a time to copy its volumes, for clusters without volume snapshots',
    )
    .addOption(
      new Option(
        '--keep <n>',
        'afterwards, delete all but the last n backups of the same set and cluster',
      ).argParser(backupCount),
    )
    .option(
      '--recipient <key>',
      'encrypt the backup to this age public key; can be repeated',
      repeatable,
    )
    .option(
      '--recipients-file <file>',
      'encrypt the backup to the age public keys in this file; can be repeated',
      repeatable,
    )
    .addHelpText(
      'after',
      '\nExits with 3 if the backup is partial: it then lists what could not be read.',
    )
    .action(async (target: string, set: string | undefined, options: BackupCommandOptions) => {
      const { backupTo } = await import('../backup.ts');
      const { explainForbidden } = await import('../forbidden.ts');
      process.exit(await backupTo(target, set, options).catch(explainForbidden));
    });
}

export function backupCount(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('must be a whole number of at least 1');
}
