// Supports the older spellings, such as `ordinal restore --list`, which schedules and scripts still
// use.
import { OrdinalError } from '../../core/base/errors.ts';
import { hasRules } from '../../tools/backup/retention/retention.ts';
import { abort } from './abort.ts';
import { extract, printFiles, type FileOptions } from './backup-files.ts';
import { printBackups, type ListOptions } from './list-backups.ts';
import { releaseHeldBackup } from './prune.ts';
import { type RestoreCommandOptions, restoreFrom } from './restore.ts';
import { verify, type VerifyCommandOptions } from './verify.ts';

export type LegacyRestoreOptions = RestoreCommandOptions &
  VerifyCommandOptions &
  ListOptions &
  FileOptions & {
    readonly list?: boolean;
    readonly releaseHold?: boolean;
    readonly verify?: boolean;
    readonly listFiles?: boolean;
    readonly extractTo?: string;
  };

/** Chooses the function that `ordinal restore` runs for these options. */
export function restoreActionFor(options: LegacyRestoreOptions) {
  const { extractTo: to } = options;
  refuseStrayOptions(options);
  if (options.list) return printBackups;
  // This spelling has always ignored -n.
  if (options.releaseHold)
    return (from: string) =>
      releaseHeldBackup(from, undefined, { ...options, namespace: undefined });
  if (options.verify) return verify;
  if (options.listFiles) return printFiles;
  if (to) return (from: string, set: string | undefined) => extract(from, set, { ...options, to });
  return options.abort ? abort : restoreFrom;
}

function refuseStrayOptions(options: LegacyRestoreOptions): void {
  if (
    !options.verify &&
    (options.run !== undefined || options.withoutIsolation || hasRules(options))
  ) {
    const message = '--run, --keep and --without-isolation are options of `ordinal backup verify`';
    throw new OrdinalError('ORD_VERIFY', message);
  }
  if (options.path && !options.listFiles && !options.extractTo) {
    throw new OrdinalError(
      'ORD_BACKUP_WHAT',
      '--path is an option of `ordinal backup files` and `extract`',
    );
  }
  if (!options.list && options.maxAge !== undefined) {
    throw new OrdinalError('ORD_BACKUP_WHAT', '--max-age is an option of `ordinal backup list`');
  }
}
