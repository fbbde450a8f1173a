// Declares the arguments and options of `ordinal backup`.
import { Command } from 'commander';
import type { BackupCommandOptions } from '../backup/backup.ts';
import {
  addClusterOptions,
  addHelperOptions,
  nonEmpty,
  repeatable,
  outputOption,
} from '../options.ts';
import {
  BACKUP_SUBJECT_EXAMPLES,
  addRetentionOptions,
  allowDowntimeOption,
  shareCredentialsOption,
  excludeNamespaceOption,
} from './backup-options.ts';
import { addSubcommands, folderNamedLikeVerb } from './backup-subcommands.ts';

/** `words` are those that the user has typed after `backup`. */
export function backupCommand(words: readonly string[] = []): Command {
  const command = new Command('backup')
    .description('back up an application or the whole cluster, with the data of its PVCs')
    .usage('[options] <target> [set]\n       ordinal backup <command> [options] <source> [set]')
    .argument('<target>', 'a file, a folder, s3://bucket/prefix, or restic:REPOSITORY')
    .argument('[set]', `${BACKUP_SUBJECT_EXAMPLES} (default: the whole cluster)`);
  addSubcommands(command, folderNamedLikeVerb(words));
  addHelperOptions(addClusterOptions(command))
    .option('-A, --all-namespaces', 'back up the whole cluster, with the Secrets of all namespaces')
    .addOption(excludeNamespaceOption('leave this namespace out of the backup of the cluster'))
    .option(
      '--without-snapshots',
      'stop one member at a time to copy its volumes, for clusters without volume snapshots',
    )
    .addOption(allowDowntimeOption())
    .addOption(shareCredentialsOption())
    .option(
      '--cronjob <name>',
      'record on this CronJob which PVCs were stored, for `ordinal audit`',
      nonEmpty,
    )
    .option(
      '--before <command>',
      'a shell command that runs in each pod before the snapshots',
      nonEmpty,
    )
    .option(
      '--after <command>',
      'a shell command that runs in each pod after the snapshots, even if the backup fails',
      nonEmpty,
    )
    .option(
      '--container <name>',
      'the container for --before and --after (default: the first one that mounts a PVC)',
      nonEmpty,
    )
    .option('--ignore-hook-annotations', "do not run the hooks in Velero's pod annotations");
  return addRetentionOptions(command, 'afterwards')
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
    .addOption(outputOption())
    .addHelpText(
      'after',
      '\nExits with 3 if the backup is partial: it then lists what could not be read.',
    )
    .action(async (target: string, set: string | undefined, options: BackupCommandOptions) => {
      const { backupTo } = await import('../backup/backup.ts');
      const { explainForbidden } = await import('../forbidden.ts');
      process.exit(await backupTo(target, set, options).catch(explainForbidden));
    });
}
