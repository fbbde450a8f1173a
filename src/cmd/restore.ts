// `ordinal restore`: prints what was restored, listed, planned or verified.
import { keyOf } from '../core/api/meta/object.ts';
import type { PreviousOptions } from '../tools/backup/restore/in-place/previous-data.ts';
import { previewRestore, type PlannedObject } from '../tools/backup/restore/restore-preview.ts';
import { restore, type RestoreOptions } from '../tools/backup/restore/restore.ts';
import { hasRules, type RetentionPolicy } from '../tools/backup/retention/retention.ts';
import {
  verifyBackup,
  type MemberResult,
  type VerifyOptions,
} from '../tools/backup/verify/verify.ts';
import { OrdinalError } from '../core/base/errors.ts';
import type { ClusterOptions, OpenCluster } from '../core/client/open-cluster.ts';
import { openCluster } from '../cluster/host/connection/open-cluster.ts';
import { readFiles, type FileOptions } from './backup-files.ts';
import { printFirstLine } from './first-line.ts';
import { printBackups, printRelease, type ListOptions } from './list-backups.ts';
import { printUntrusted as print } from './print-untrusted.ts';
import { progressLine } from './progress-line.ts';
import { textTable } from './text-table.ts';
import { untilInterrupted, warn } from './until-interrupted.ts';

export interface RestoreCommandOptions
  extends
    ClusterOptions,
    Pick<RestoreOptions, 'newName' | 'newNamespace' | 'ordinal' | 'image' | 'ignorePlacement'>,
    Pick<RestoreOptions, 'inPlace' | 'allowFailed' | 'suspend' | 'storageClass'>,
    PreviousOptions,
    ListOptions,
    Pick<FileOptions, 'listFiles' | 'extractTo' | 'path'>,
    RetentionPolicy,
    Pick<VerifyOptions, 'run' | 'withoutIsolation'> {
  readonly timeout?: number;
  readonly identity?: readonly string[];
  readonly list?: boolean;
  readonly plan?: boolean;
  readonly verify?: boolean;
}

const count = (number: number, noun: string) => `${number} ${noun}${number === 1 ? '' : 's'}`;

export async function restoreFrom(
  from: string,
  set: string | undefined,
  { timeout: timeoutMs, ...options }: RestoreCommandOptions,
): Promise<void> {
  refuseStrayOptions(options);
  if (options.list) return await printBackups(from, set, options);
  if (options.releaseHold) return await printRelease(from);
  if (options.listFiles || options.extractTo) return await readFiles(from, set, options);
  const work = { signal: untilInterrupted(), warn, environment: process.env, timeoutMs };
  const wanted = {
    ...options,
    ...work,
    from,
    set,
    identityFiles: options.identity,
    onProgress: progressLine(),
  };
  const cluster = openCluster(options);
  if (options.plan) return await printPlan(cluster, wanted);
  printFirstLine(options.verify ? 'verifying the backup' : `restoring ${set ?? 'the backup'}`);
  if (options.verify) return await verify(cluster, wanted);
  const { backup, member, made, kept, volumes, ...result } = await restore(cluster, wanted);
  if (!result.hasWritten) {
    const message = `nothing was restored from ${backup}: all its objects and PVCs already exist`;
    const isCopy = options.newName !== undefined || options.newNamespace !== undefined;
    const action = isCopy
      ? 'for a fresh copy, delete this one or choose another name'
      : 'to replace the data of a running application, use --in-place';
    throw new OrdinalError('ORD_RESTORE_NOTHING', message, { action });
  }
  const existing = kept === 0 ? '' : `; ${kept} already existed`;
  const what =
    member === undefined
      ? `${made} objects and ${count(volumes, 'volume')}`
      : `the data of ${member}${made === 0 ? '' : ` and ${count(made, 'missing object')}`}`;
  print(`restored ${what} from backup ${backup}${existing}\n`);
  if (result.toApplyAgain.length === 0) return;
  print(
    'The namespace also had these, which were not restored. Apply them again, with the Secrets and permissions that they need:\n',
  );
  for (const one of result.toApplyAgain) print(`  ${one}\n`);
}

function refuseStrayOptions(options: RestoreCommandOptions): void {
  if (
    !options.verify &&
    (options.run !== undefined || options.withoutIsolation || hasRules(options))
  ) {
    const message = '--run, --keep and --without-isolation are options of --verify';
    throw new OrdinalError('ORD_VERIFY', message);
  }
  if (!options.inPlace && (options.previousTo || options.keepPrevious || options.discardPrevious)) {
    const message =
      '--previous-to, --keep-previous and --discard-previous are options of --in-place';
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message);
  }
  if (options.path && !options.listFiles && !options.extractTo) {
    throw new OrdinalError(
      'ORD_BACKUP_WHAT',
      '--path is an option of --list-files and --extract-to',
    );
  }
  if (!options.list && options.maxAge !== undefined) {
    throw new OrdinalError('ORD_BACKUP_WHAT', '--max-age is an option of --list');
  }
}

async function printPlan(cluster: OpenCluster, options: RestoreOptions): Promise<void> {
  const { backup, objects } = await previewRestore(cluster, options);
  const row = ({ object, action, isClusterScoped, remark }: PlannedObject) => {
    const scope = isClusterScoped ? 'cluster-scoped' : 'namespaced';
    return [action, object.kind, keyOf(object), scope, remark];
  };
  print(textTable([['ACTION', 'KIND', 'NAME', 'SCOPE', 'REMARK'], ...objects.map(row)]));
  const created = objects.filter(({ action }) => action === 'create');
  const wide = created.filter(({ isClusterScoped }) => isClusterScoped);
  if (objects.some(({ action }) => action === 'conflict')) {
    print(`\nA restore of ${backup} would be refused, because it never overwrites a PVC.\n`);
  } else if (options.ordinal !== undefined || options.inPlace) {
    const volumes = count(objects.length - created.length, 'volume');
    print(`\nA restore of ${backup} would overwrite ${volumes}.\n`);
  } else print(`\nA restore of ${backup} would create ${count(created.length, 'object')}.\n`);
  if (wide.length === 0) return;
  print('These are cluster-scoped, and affect the whole cluster:\n');
  for (const { object } of wide) print(`  ${object.kind} ${keyOf(object)}\n`);
}

async function verify(cluster: OpenCluster, options: VerifyOptions): Promise<void> {
  const onMember = ({ member, failure, output }: MemberResult) => {
    const outcome = failure ? `the command failed: ${failure}` : 'the command succeeded';
    print(`${member} is ready${options.run === undefined ? '' : `, and ${outcome}`}\n`);
    if (output.trim() !== '') print(`${output.trimEnd().replaceAll(/^/gm, '  ')}\n`);
  };
  const { backup, members, volumes } = await verifyBackup(cluster, { ...options, onMember });
  const restored = `${count(members.length, 'member')} and ${count(volumes, 'volume')}`;
  print(`verified ${backup}: ${restored}; the copy was deleted\n`);
}
