// The options that `ordinal backup`, its subcommands and `ordinal restore` share.
import { InvalidArgumentError, Option, type Command } from 'commander';
import { MIN_READY_MS } from '../../core/workload/plan/working-pods.ts';
import { duration, durationOption, nonEmpty, repeatable } from '../options.ts';

const NAMESPACE_OR_PATTERN = /^[a-z0-9*]([a-z0-9*-]{0,61}[a-z0-9*])?$/;

export const SOURCE_HELP =
  'a target of `ordinal backup`, for its latest backup, or one backup in it';
export const BACKUP_SUBJECT_EXAMPLES =
  'sts/web, oset/web, mongodb/shop, deploy/web, release/shop (Helm) or namespace/shop';

export const identityOption = () =>
  new Option(
    '--identity <file>',
    'decrypt the backup with the age private keys in this file; can be repeated',
  ).argParser(repeatable);

export const allowFailedOption = () =>
  new Option('--allow-failed', 'take the newest backup even if it has failed its verification');

export const shareCredentialsOption = () =>
  new Option(
    '--share-credentials',
    "with restic, give helper pods your storage credentials, although they reach other namespaces' backups",
  );

export const allowDowntimeOption = () =>
  new Option(
    '--allow-downtime',
    'stop pods to copy the volumes that have no snapshots, or no consistent ones',
  );

export const excludeNamespaceOption = (effect: string) =>
  new Option(
    '--exclude-namespace <name>',
    `${effect}, or those that match a pattern such as 'pr-*'; can be repeated`,
  ).argParser((name, earlier: string[] | undefined) => {
    if (NAMESPACE_OR_PATTERN.test(name)) return [...(earlier ?? []), name];
    throw new InvalidArgumentError(
      'must be the name of one namespace, or a pattern with *; repeat the option for more',
    );
  });

export const minReadyOption = (condition = '') =>
  durationOption(
    '--min-ready',
    `${condition}how long the restored pods must stay ready without a restart`,
    `${MIN_READY_MS / 1000}s`,
  ).env('ORDINAL_MIN_READY');

export const maxAgeOption = () =>
  new Option(
    '--max-age <duration>',
    'exit with 1 unless there is a good backup this recent, such as 26h',
  ).argParser(duration);

export const pathOption = () =>
  new Option(
    '--path <path>',
    'only this file or directory, such as data-web-0/uploads; can be repeated',
  ).argParser(repeatable);

export const runInOption = () =>
  new Option(
    '--run-in <workload>',
    'run the command of --run only in the pods of sts/NAME, oset/NAME or deploy/NAME',
  ).argParser((word) => {
    if (/^(sts|oset|deploy)\/[a-z0-9][a-z0-9.-]*$/.test(word)) return word;
    throw new InvalidArgumentError('must be sts/NAME, oset/NAME or deploy/NAME');
  });

export function addVerificationOptions(command: Command): Command {
  command
    .option(
      '--run <command>',
      'a shell command that must succeed in every pod that has restored data',
      nonEmpty,
    )
    .option('--without-isolation', 'start the copy even if it could reach the original');
  return addRetentionOptions(command, 'if the backup passes');
}

/** Adds the `--keep` options. `when` is the phrase that begins each option's description. */
export function addRetentionOptions(command: Command, when: string): Command {
  command.option(
    '--keep <n>',
    `${when}, keep the last n backups of the same set and cluster, and delete those that no --keep option keeps`,
    backupCount,
  );
  command.option(
    '--keep-within <duration>',
    `${when}, keep all backups that are at most this much older than the second newest, such as 48h or 30d`,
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

/**
 * Adds the retention options to a command that only checks for expired backups and deletes none.
 */
export function addRetentionChecks(command: Command): Command {
  for (const option of addRetentionOptions(command.createCommand(), '').options) {
    option.description = `with --max-age, also exit with 1 if retention with this ${option.long} has left expired backups`;
    command.addOption(option);
  }
  return command;
}

function backupCount(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('must be a whole number of at least 1');
}
