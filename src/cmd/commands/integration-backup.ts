// Declares the arguments and options of `ordinal integration backup`.
import { Command, Option } from 'commander';
import type { BackupSchedule } from '../../operator/integrations/backup-schedule-plan.ts';
import { isRestic, RESTIC_IMAGE } from '../../tools/backup/plan/restic-names.ts';
import { duration, nonEmpty, openshiftOption } from '../options.ts';
import {
  addRetentionOptions,
  allowDowntimeOption,
  runInOption,
  shareCredentialsOption,
  excludeNamespaceOption,
} from './backup-options.ts';

type Options = Omit<BackupSchedule, 'target' | 'set' | 'flags'> & Readonly<Record<string, unknown>>;

/**
 * Keeps all recent backups, so that one taken by hand or shortly before an incident survives the
 * next scheduled runs.
 */
const KEEP_RECENT = '--keep-within=48h';
const DEFAULT_RETENTION = ['--keep-daily=7', '--keep-weekly=4', '--keep-monthly=6'];

export function backupScheduleCommand(print: (...objects: object[]) => Promise<void>): Command {
  const command = new Command('backup')
    .description(
      'print the CronJobs and permissions that back up an application or the whole cluster on a schedule',
    )
    .argument('<target>', 's3://bucket/prefix, restic:REPOSITORY, or pvc/NAME for an existing PVC')
    .argument('[set]', 'what to back up, as for `ordinal backup`')
    .option(
      '-A, --all-namespaces',
      'back up the whole cluster, also namespaces that are created later',
    )
    .requiredOption('--image <image>', "the controller's image, which the Jobs run", nonEmpty)
    .option(
      '-n, --namespace <name>',
      'namespace of the CronJobs, and of the application',
      nonEmpty,
      'default',
    )
    .option('--schedule <cron>', 'when to back up', nonEmpty, '30 2 * * *')
    .option(
      '--max-age <duration>',
      'age of the last good backup at which the hourly check fails, such as 26h or 8d',
      durationText,
      '26h',
    );
  addPodOptions(addAccessOptions(command))
    .addOption(excludeNamespaceOption('neither back up nor check this namespace'))
    .addOption(allowDowntimeOption())
    .option('--without-snapshots', 'stop one member at a time to copy its volumes')
    .option(
      '--before <command>',
      'a shell command that runs in each pod before the snapshots',
      nonEmpty,
    )
    .option(
      '--after <command>',
      'a shell command that runs in each pod after the snapshots',
      nonEmpty,
    )
    .option('--no-verify', 'do not verify the backups')
    .option(
      '--run <command>',
      'a shell command that must succeed in every pod of the copy that has data',
      nonEmpty,
    )
    .addOption(runInOption())
    .option('--without-isolation', 'start the copy even if it could reach the original')
    .option(
      '--delete-retained',
      'let the Jobs change PersistentVolumes and VolumeSnapshotContents, for classes with the policy Retain',
    );
  return addRetentionOptions(command, 'after each backup')
    .addHelpText(
      'after',
      `\nThe Jobs use ${KEEP_RECENT} unless you specify another duration. Without any other --keep option, they also use ${DEFAULT_RETENTION.join(' ')}.`,
    )
    .action(async (target: string, set: string | undefined, options: Options) => {
      if ((set === undefined) !== (options['allNamespaces'] === true))
        command.error('error: name either an application, such as sts/web, or --all-namespaces');
      await print(...(await objectsFor(target, set, options)));
    });
}

function addAccessOptions(command: Command): Command {
  return command
    .option(
      '--s3-secret <name>',
      'Secret whose keys are the AWS_… variables for the bucket; each key is also the file /s3/KEY',
      nonEmpty,
    )
    .option(
      '--key-secret <name>',
      'Secret with the age keys, as `recipients` and `identity`',
      nonEmpty,
    )
    .option(
      '--restic-secret <name>',
      "Secret whose keys are RESTIC_PASSWORD and the variables for restic's storage; for a file, such as the CA certificate in RESTIC_CACERT, the key has its content",
      nonEmpty,
    )
    .option('--restic-image <image>', 'image with restic and a shell', nonEmpty, RESTIC_IMAGE)
    .addOption(shareCredentialsOption())
    .option('--pull-secret <name>', 'pull secret for the image', nonEmpty)
    .option('--helper-image <image>', 'image of the helper pods', nonEmpty);
}

function addPodOptions(command: Command): Command {
  const level =
    'Pod Security level of the scratch namespace (default with --all-namespaces: baseline)';
  return command
    .addOption(
      new Option('--pod-security <level>', level).choices(['privileged', 'baseline', 'restricted']),
    )
    .addOption(openshiftOption())
    .option(
      '--timeout <duration>',
      'how long a backup or a verification waits for any single step (default: 10m, and 24h for a snapshot)',
      durationText,
    );
}

async function objectsFor(target: string, set: string | undefined, options: Options) {
  const { backupScheduleObjects } = await import('../../operator/integrations/backup-schedule.ts');
  const { parseLocation } = await import('../../tools/backup/storage/restic/location.ts');
  // Parses the location now, so that an invalid one is rejected here instead of by the first Job.
  const resticImage = isRestic(target) && parseLocation(target) ? options.resticImage : undefined;
  const derived = { resticImage, maxAgeMs: duration(options.maxAge), flags: flagsOf(options) };
  return backupScheduleObjects({ ...options, target, set, ...derived });
}

function durationText(text: string): string {
  duration(text);
  return text;
}

function flagsOf(options: Options): BackupSchedule['flags'] {
  const given = (...names: string[]) =>
    names.flatMap((name) => {
      const value = options[name] as string | number | true | undefined;
      const flag = `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
      if (value === undefined) return [];
      return value === true ? flag : `${flag}=${value}`;
    });
  const retention = given('keep', 'keepDaily', 'keepWeekly', 'keepMonthly');
  const within = options['keepWithin'] as number | undefined;
  const recent = within === undefined ? KEEP_RECENT : `--keep-within=${within / 1000}s`;
  return {
    backup: given('withoutSnapshots', 'allowDowntime', 'before', 'after'),
    verify: given('run', 'runIn', 'withoutIsolation'),
    retention: [recent, ...(retention.length > 0 ? retention : DEFAULT_RETENTION)],
    helper: given('helperImage', 'shareCredentials', 'timeout').map((flag) =>
      flag.replace('--helper-image', '--image'),
    ),
  };
}
