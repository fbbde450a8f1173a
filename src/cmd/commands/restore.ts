// Declares the arguments and options of `ordinal restore`.
import { Command, Option } from 'commander';
import type { RestoreCommandOptions } from '../restore.ts';
import {
  addClusterOptions,
  addHelperOptions,
  duration,
  nonEmpty,
  repeatable,
  wholeNumber,
} from '../options.ts';
import { addRetentionOptions } from './backup.ts';

/** As in Kubernetes: an int32. */
const ORDINAL_MAX = 2 ** 31 - 1;
const RESTORE_OPTIONS = [
  'ordinal',
  'inPlace',
  'newName',
  'ignorePlacement',
  'suspend',
  'storageClass',
];

export function restoreCommand(): Command {
  const command = new Command('restore')
    .description(
      'restore missing objects and volumes from a backup, or the data of a running application',
    )
    .argument(
      '<source>',
      'a target of `ordinal backup`, for its latest backup, or one backup in it',
    )
    .argument(
      '[set]',
      'sts/web, oset/web, mongodb/shop, deploy/web, release/shop (Helm), namespace/shop or pvc/data (default: everything in the backup)',
    );
  addRestoreOptions(addHelperOptions(addClusterOptions(command)));
  addInspectionOptions(command);
  addFileOptions(command);
  return addRetentionOptions(command, 'after --verify has succeeded').action(
    async (source: string, set: string | undefined, options: RestoreCommandOptions) => {
      const { restoreFrom } = await import('../restore.ts');
      const { explainForbidden } = await import('../forbidden.ts');
      await restoreFrom(source, set, options).catch(explainForbidden);
      process.exit();
    },
  );
}

function addRestoreOptions(command: Command): void {
  command
    .option(
      '--in-place',
      'stop the pods of the running application, replace their data, and start them',
    )
    .option(
      '--suspend',
      'suspend Flux, Argo CD or an operator if the restore needs that, and resume it afterwards',
    )
    .option(
      '--previous-to <target>',
      'with --in-place: the folder or bucket for the replaced data (default: the source)',
      nonEmpty,
    )
    .option(
      '--keep-previous',
      'with --in-place: keep the replaced data after the application is ready',
    )
    .addOption(
      new Option('--discard-previous', 'with --in-place: do not store the replaced data').conflicts(
        ['previousTo', 'keepPrevious'],
      ),
    )
    .addOption(
      new Option(
        '--ordinal <n>',
        'replace the data of this member only, on new volumes if its own are lost',
      ).argParser(wholeNumber(ORDINAL_MAX)),
    )
    .option(
      '--new-name <name>',
      'give a PVC, or a set and the objects named after it, another name',
    )
    .option('--storage-class <name>', 'create the PVCs with this storage class', nonEmpty)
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
    .option('--allow-failed', 'take the newest backup even if it has failed its verification');
}

function addInspectionOptions(command: Command): void {
  command
    .addOption(
      new Option('--list', 'list the backups in the source').conflicts([
        ...RESTORE_OPTIONS,
        'plan',
        'verify',
        'newNamespace',
      ]),
    )
    .option(
      '--max-age <duration>',
      'with --list: exit with 1 unless there is a good backup this recent, such as 26h',
      duration,
    )
    .addOption(
      new Option(
        '--release-hold',
        'let --keep delete the backup that the source names, although its volumes were replaced or emptied after it',
      ).conflicts([...RESTORE_OPTIONS, 'list', 'plan', 'verify', 'newNamespace']),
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
      '--without-isolation',
      'with --verify: start the copy even if it could reach the original',
    );
}

function addFileOptions(command: Command): void {
  const others = [...RESTORE_OPTIONS, 'list', 'plan', 'verify', 'releaseHold', 'newNamespace'];
  command
    .addOption(
      new Option(
        '--list-files',
        'list the files in the volumes of the backup, without a cluster',
      ).conflicts(others),
    )
    .addOption(
      new Option(
        '--extract-to <folder>',
        'copy files of the backup into this folder, without a cluster',
      )
        .argParser(nonEmpty)
        .conflicts([...others, 'listFiles']),
    )
    .option(
      '--path <path>',
      'with --list-files or --extract-to: only this file or directory, such as data-web-0/uploads; can be repeated',
      repeatable,
    );
}
