// `ordinal restore`: prints what was restored, listed, planned or verified.
import { formatBytes } from '../api/meta/byte-size.ts';
import { keyOf } from '../api/meta/object.ts';
import { scopeOf } from '../backup/backup-format.ts';
import { openPlace } from '../backup/open-place.ts';
import { listBackups, type ListedBackup } from '../backup/read-backup.ts';
import { previewRestore, type PlannedObject } from '../backup/restore-preview.ts';
import { restore, type RestoreOptions } from '../backup/restore.ts';
import { verifyBackup, type MemberResult, type VerifyOptions } from '../backup/verify/verify.ts';
import { OrdinalError } from '../base/errors.ts';
import type { ClusterOptions, OpenCluster } from '../client/open-cluster.ts';
import { openCluster } from '../host/cluster/open-cluster.ts';
import { progressLine } from './progress-line.ts';
import { textTable } from './text-table.ts';
import { untilInterrupted, warn } from './until-interrupted.ts';

export interface RestoreCommandOptions
  extends
    ClusterOptions,
    Pick<RestoreOptions, 'newName' | 'newNamespace' | 'ordinal' | 'image' | 'ignorePlacement'>,
    Pick<VerifyOptions, 'run' | 'withoutIsolation' | 'keep'> {
  readonly timeout?: number;
  readonly identity?: readonly string[];
  readonly list?: boolean;
  readonly plan?: boolean;
  readonly verify?: boolean;
}

/** A backup may come from elsewhere, so its texts must not control the terminal. */
const print = (text: string) => void process.stdout.write(text.replaceAll(/[^\P{Cc}\n\t]/gu, '?'));
const count = (number: number, noun: string) => `${number} ${noun}${number === 1 ? '' : 's'}`;

export async function restoreFrom(
  from: string,
  set: string | undefined,
  { timeout: timeoutMs, ...options }: RestoreCommandOptions,
): Promise<void> {
  if (!options.verify && (options.run !== undefined || options.withoutIsolation || options.keep)) {
    throw new OrdinalError(
      'ORD_VERIFY',
      '--run, --keep and --without-isolation are options of --verify',
    );
  }
  if (options.list) return await printBackups(from, set, options.namespace);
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
  if (options.verify) return await verify(cluster, wanted);
  const { backup, member, made, kept, volumes } = await restore(cluster, wanted);
  const existing = kept === 0 ? '' : `; ${kept} already existed`;
  const what =
    member === undefined
      ? `${made} objects and ${count(volumes, 'volume')}`
      : `the data of ${member}`;
  print(`restored ${what} from backup ${backup}${existing}\n`);
}

/** Needs no cluster. With a set: its own backups, and those of everything. */
async function printBackups(from: string, set: string | undefined, namespace?: string) {
  const { place, backup } = await openPlace(from, process.env);
  const isOfSet = (scope: string) =>
    (set === undefined || scope.endsWith(`.${set.split('/').at(-1)}`)) &&
    (namespace === undefined || scope.startsWith(`${namespace}.`));
  const backups = (await listBackups(place)).filter(({ name }) =>
    backup === undefined ? scopeOf(name) === 'all' || isOfSet(scopeOf(name)) : name === backup,
  );
  if (backups.length === 0) {
    const message = `there is no backup${set === undefined ? '' : ` of ${set}`} in ${from}`;
    throw new OrdinalError('ORD_BACKUP_MISSING', message);
  }
  print(textTable([['NAME', 'CREATED', 'CONTENTS', 'SIZE', 'STATE'], ...backups.map(backupRow)]));
  for (const { name, info } of backups) {
    for (const { what, reason } of info?.leftOut ?? []) print(`${name} lacks ${what}: ${reason}\n`);
  }
}

function backupRow({ name, info, size }: ListedBackup): string[] {
  if (!info) return [name, '', '', formatBytes(size), 'damaged'];
  const part = info.divided?.[0] ? ` (members in ${info.divided[0].cluster})` : '';
  const state = info.leftOut?.length ? 'partial' : 'complete';
  return [name, `${info.created}`, `${info.set ?? 'everything'}${part}`, formatBytes(size), state];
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
  } else if (options.ordinal !== undefined) {
    print(`\nA restore of ${backup} would overwrite ${count(objects.length, 'volume')}.\n`);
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
