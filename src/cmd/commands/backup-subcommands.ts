// Declares `ordinal backup list`, `verify`, `files`, `extract`, `release` and `prune`.
import { existsSync, readdirSync, statSync } from 'node:fs';
import type { Command } from 'commander';
import { isBackupName } from '../../tools/backup/format/backup-format.ts';
import {
  type BackupVerb,
  BACKUP_VERBS,
  readBackupArguments,
} from '../../tools/backup/plan/backup-arguments.ts';
import { addHelperOptions, addClusterOptions, nonEmpty, outputOption } from '../options.ts';
import { outputWritten } from '../print-untrusted.ts';
import {
  maxAgeOption,
  addVerificationOptions,
  SOURCE_HELP,
  BACKUP_SUBJECT_EXAMPLES,
  minReadyOption,
  identityOption,
  addRetentionChecks,
  addRetentionOptions,
  pathOption,
  runInOption,
  shareCredentialsOption,
  allowFailedOption,
  excludeNamespaceOption,
} from './backup-options.ts';

const LOCATION_HELP = 'a target of `ordinal backup`';

const SUBCOMMANDS: Readonly<Record<BackupVerb, (command: Command) => Command>> = {
  list: (command) =>
    addRetentionChecks(addSelection(command, LOCATION_HELP))
      .description('list the backups in a folder, a file, a bucket or a restic repository')
      .option('-A, --all-namespaces', 'only the backups of the whole cluster')
      .addOption(maxAgeOption())
      .addOption(excludeNamespaceOption('with --max-age, do not check this namespace'))
      .option('--this-cluster', 'with --max-age, count only backups of the cluster that you use')
      .option('--verified', 'with --max-age, count only backups that have passed a verification')
      .action(run(async () => (await import('../backup/list-backups.ts')).printBackups)),
  verify: (command) =>
    addVerificationOptions(addHelperOptions(addClusterOptions(command)))
      .description('test a backup by starting a copy of the application in a scratch namespace')
      .argument('<source>', SOURCE_HELP)
      .argument('[set]', `${BACKUP_SUBJECT_EXAMPLES} (default: what was backed up)`)
      .option('--new-namespace <name>', 'use this scratch namespace instead of a temporary one')
      .option(
        '-A, --all-namespaces',
        'verify the namespace whose turn it is, in the last backup of the whole cluster',
      )
      .option(
        '--storage-class <name>',
        'give the copy this storage class, even if that uses up hand-written volumes',
        nonEmpty,
      )
      .addOption(excludeNamespaceOption('with --all-namespaces, skip this namespace'))
      .addOption(runInOption())
      .addOption(shareCredentialsOption())
      .addOption(minReadyOption())
      .addOption(identityOption())
      .action(run(async () => (await import('../backup/verify.ts')).verify)),
  files: (command) =>
    addFileSelection(command)
      .description('list the files in the volumes of a backup')
      .action(run(async () => (await import('../backup/backup-files.ts')).printFiles)),
  extract: (command) =>
    addFileSelection(command)
      .description('copy files of a backup into a folder')
      .requiredOption('--to <folder>', 'the folder for the files', nonEmpty)
      .action(run(async () => (await import('../backup/backup-files.ts')).extract)),
  release: (command) =>
    command
      .description(
        'let retention delete a backup that is held because data was lost after it, or for a restore that you have given up',
      )
      .argument(
        '<backup>',
        `${LOCATION_HELP}, followed by / and the name of the backup; with -n, omit the name for all backups`,
      )
      .option(
        '-n, --namespace <name>',
        "end only the holds for this namespace, or for the deleted ones that match a pattern such as 'pr-*' (default: all)",
        nonEmpty,
      )
      .action(run(async () => (await import('../backup/prune.ts')).releaseHeldBackup)),
  prune: (command) =>
    addRetentionOptions(addSelection(command, LOCATION_HELP), 'for each application')
      .option('--dry-run', 'show what would be deleted, and delete nothing')
      .description(
        'delete the backups that no --keep option keeps; with restic, also free their space and check a share of the data',
      )
      .action(run(async () => (await import('../backup/prune.ts')).prune)),
};

export function addSubcommands(parent: Command, except: BackupVerb | undefined): void {
  for (const verb of BACKUP_VERBS.filter((backupVerb) => backupVerb !== except)) {
    SUBCOMMANDS[verb](parent.command(verb))
      .addOption(outputOption())
      .showHelpAfterError('(see --help)');
  }
}

/**
 * Returns the first operand if it is both a subcommand's name and a backup folder. For example,
 * `backup list sts/db` still takes a backup if `list` is an existing folder of backups.
 */
export function folderNamedLikeVerb(words: readonly string[]): BackupVerb | undefined {
  const { verb, operands: [, next] = [] } = readBackupArguments(words) ?? {};
  if (!verb || !statSync(verb, { throwIfNoEntry: false })?.isDirectory()) return undefined;
  if (next !== undefined && (existsSync(next) || !/^([\w.-]+\/)?[a-z0-9][a-z0-9.-]*$/.test(next)))
    return undefined;
  const names = readdirSync(verb).filter((name) => name !== 'lost+found');
  return names.some(isBackupName) || (names.length === 0 && next !== undefined) ? verb : undefined;
}

/** Adds the arguments that select backups, for the subcommands that need no cluster. */
const addSelection = (command: Command, source: string) =>
  command
    .argument('<source>', source)
    .argument('[set]', `${BACKUP_SUBJECT_EXAMPLES} (default: all)`)
    .option('-n, --namespace <name>', 'only the backups of this namespace');

const addFileSelection = (command: Command) =>
  addSelection(command, SOURCE_HELP)
    .addOption(pathOption())
    .addOption(identityOption())
    .addOption(allowFailedOption());

type Implementation<Options> = (
  source: string,
  set: string | undefined,
  options: Options,
) => Promise<void>;

function run<Options extends object>(load: () => Promise<Implementation<Options>>) {
  return async function (this: Command) {
    refuseOptionsOfParent(this);
    const [source = '', set] = this.args;
    const { explainForbidden } = await import('../forbidden.ts');
    await (await load())(source, set, this.optsWithGlobals<Options>()).catch(explainForbidden);
    await outputWritten();
    process.exit();
  };
}

/**
 * Rejects options of `backup` that the subcommand does not have. Commander accepts them anywhere,
 * even after a subcommand.
 */
function refuseOptionsOfParent(command: Command): void {
  for (const option of command.parent?.options ?? []) {
    const isGiven = command.parent?.getOptionValueSource(option.attributeName()) === 'cli';
    // `--kubeconfig` and `--context` are tolerated, because scripts pass them to every command.
    // `prune` still rejects them, because it deletes backups.
    const isHarmless = /^(kubeconfig|context)$/.test(option.name()) && command.name() !== 'prune';
    if (isGiven && !isHarmless && !command.options.some(({ long }) => long === option.long))
      command.error(`error: unknown option '${option.long}'`);
  }
}
