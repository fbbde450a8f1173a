// Declares the arguments and options of `ordinal backup`.
import { Command, InvalidArgumentError } from 'commander';
import type { BackupCommandOptions } from '../backup.ts';
import { addClusterOptions, addHelperOptions, duration, nonEmpty, repeatable } from '../options.ts';

export function backupCommand(): Command {
  const command = new Command('backup')
    .description('back up an application or the whole cluster, with the data of its PVCs')
    .argument('<target>', 'a file, a folder, or s3://bucket/prefix')
    .argument(
      '[set]',
      'sts/web, oset/web, mongodb/shop, deploy/web, release/shop (Helm) or namespace/shop (default: the whole cluster)',
    );
  addHelperOptions(addClusterOptions(command))
    .option(
      '--without-snapshots',
      'stop one member at a time to copy its volumes, for clusters without volume snapshots',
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

/** `when` begins each description. */
export function addRetentionOptions(command: Command, when: string): Command {
  command.option(
    '--keep <n>',
    `${when}, keep the last n backups of the same set and cluster, and delete those that no --keep option keeps`,
    backupCount,
  );
  command.option(
    '--keep-within <duration>',
    `${when}, keep all backups that are at most this much older than the newest, such as 48h`,
    duration,
  );
  for (const [rule, periods] of Object.entries({
    daily: 'days',
    weekly: 'weeks',
    monthly: 'months',
  })) {
    const description = `${when}, keep the last good backup of each of the last n ${periods} that have one`;
    command.option(`--keep-${rule} <n>`, description, backupCount);
  }
  return command;
}

function backupCount(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('must be a whole number of at least 1');
}
