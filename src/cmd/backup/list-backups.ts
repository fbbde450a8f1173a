// `ordinal backup list`: prints the backups of a source, and checks their age.
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { failureOf, isPartial } from '../../tools/backup/format/backup-description.ts';
import { scopeOf } from '../../tools/backup/format/backup-format.ts';
import { listBackups, type ListedBackup } from '../../tools/backup/format/read-backup.ts';
import type { Break } from '../../tools/backup/format/volume-record.ts';
import { staleBackups } from '../../tools/backup/retention/backup-age.ts';
import { heldBackups, lossText, releaseCommand } from '../../tools/backup/retention/holds.ts';
import { failureText } from '../../tools/backup/retention/last-backup.ts';
import { overdueBackups } from '../../tools/backup/retention/overdue-backups.ts';
import { hasRules, type RetentionPolicy } from '../../tools/backup/retention/retention.ts';
import { scopeFilter } from '../../tools/backup/retention/scope-filter.ts';
import { openPlace } from '../../tools/backup/storage/open-place.ts';
import { systemClock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { listOf } from '../../core/volume-copy/plan/tar-messages.ts';
import { printJson, printUntrusted as print, type OutputOption } from '../print-untrusted.ts';
import { textTable } from '../text-table.ts';

export interface ListOptions
  extends Pick<ClusterOptions, 'namespace'>, OutputOption, RetentionPolicy {
  readonly maxAge?: number;
  readonly verified?: boolean;
}

/** Needs no cluster. With a set: its own backups, and those that contain it. */
export async function printBackups(
  from: string,
  set: string | undefined,
  options: ListOptions,
): Promise<void> {
  const { namespace, maxAge: maxAgeMs, verified } = options;
  if (maxAgeMs === undefined && (verified || hasRules(options))) {
    const message = '`backup list` takes --verified and the --keep options only with --max-age';
    const action = 'add --max-age, or delete backups with `ordinal backup prune`';
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  const { place, backup } = await openPlace(from, process.env);
  const isOfSet = scopeFilter(set, namespace);
  const scopesOf = ({ name, info }: ListedBackup) =>
    [scopeOf(name), ...(set === undefined ? [] : (info?.covers ?? []))].filter(isOfSet);
  const all = await listBackups(place);
  const held = heldBackups(all);
  const backups = all.filter((one) =>
    backup === undefined
      ? scopeOf(one.name) === 'all' || scopesOf(one).length > 0
      : one.name === backup,
  );
  if (backups.length === 0) {
    const message = `there is no backup${set === undefined ? '' : ` of ${set}`} in ${from}`;
    throw new OrdinalError('ORD_BACKUP_MISSING', message);
  }
  const summaries: Summary[] = [];
  for (const one of backups) {
    const isArchived = one.isArchived === true || (await place.isArchived?.(one.name)) === true;
    summaries.push(summaryOf({ ...one, isArchived }, held));
  }
  if (options.output === 'json') printJson({ backups: summaries });
  else {
    const header = ['NAME', 'CREATED', 'CONTENTS', 'SIZE', 'STATE', 'VERIFICATION'];
    print(textTable([header, ...summaries.map(rowOf)]));
    for (const one of backups) {
      for (const { what, reason } of one.info?.leftOut ?? [])
        print(`${one.name} lacks ${what}: ${reason}\n`);
      if (failureOf(one)) print(`${failureText(one)}\n`);
    }
    printHolds(backups, held);
  }
  if (maxAgeMs === undefined) return;
  const named = [...new Set(backups.flatMap(scopesOf))].filter((scope) => scope !== 'all');
  const scopes = named.length > 0 ? named : ['all'];
  const limit = { nowMs: systemClock.now(), maxAgeMs, scopes, verified, all };
  const stale = staleBackups(backups, limit);
  const overdue = await overdueBackups(place, backups, { ...limit, policy: options });
  if (overdue.length > 0) {
    stale.push(
      `retention has not deleted ${listOf(overdue)}; if the bucket locks objects, set --keep-within to at least that period`,
    );
  }
  if (stale.length === 0) return;
  const action =
    'check the Jobs that take and verify the backups; after a break, restore the earlier data or release its backup';
  throw new OrdinalError('ORD_BACKUP_STALE', stale.join('; '), { action });
}

/** Prints the holds of the listed backups, and of other backups that precede a break in them. */
function printHolds(backups: readonly ListedBackup[], held: ReadonlyMap<string, Break>): void {
  const names = new Set(backups.map(({ name }) => name));
  for (const [name, hold] of held) {
    if (!names.has(name) && !names.has(hold.after)) continue;
    const advice =
      hold.state === 'settled'
        ? 'The data has been restored or has returned since. If you no longer need this backup, run'
        : `To get its data back, restore SOURCE/${name} with --in-place; if that data is no longer needed, run`;
    print(
      `${name} is held, because there is a break before ${hold.after}: ${lossText(hold)}. ${advice} ${releaseCommand(name)}\n`,
    );
  }
}

/** One backup, as `--output json` prints it. */
type Summary = ReturnType<typeof summaryOf>;

function summaryOf(backup: ListedBackup, held: ReadonlyMap<string, Break>) {
  const { name, info, size, isArchived, verifications = [] } = backup;
  const verified = verifications.length > 0 ? 'passed' : 'none';
  return {
    name,
    created: info?.created,
    contents: info && (info.set ?? 'everything'),
    membersIn: info?.divided?.[0]?.cluster,
    bytes: size,
    state: stateOf(backup),
    archived: isArchived,
    held: held.has(name),
    afterBreak: !!info?.breaks?.some((one) => one.state !== 'settled' && held.has(one.before)),
    leftOut: info?.leftOut ?? [],
    verification: failureOf(backup) ? 'failed' : verified,
    verifications,
  };
}

function stateOf({ info, isArchived }: ListedBackup): string {
  if (!info) return isArchived ? 'archived' : 'damaged';
  if (info.previous) return 'replaced data';
  return isPartial(info) ? 'partial' : 'complete';
}

function rowOf({ name, created, contents, membersIn, bytes, state, ...one }: Summary): string[] {
  if (contents === undefined) return [name, '', '', formatBytes(bytes), state, ''];
  const remarks = [
    one.afterBreak && 'after a break',
    one.held && 'held',
    one.archived && 'archived',
  ];
  const tried = new Set(one.verifications.map(({ scope }) => scope.split('.')[0]));
  const isShare = contents === 'everything' && one.verification === 'passed';
  return [
    name,
    `${created}`,
    membersIn ? `${contents} (members in ${membersIn})` : contents,
    formatBytes(bytes),
    [state, ...remarks].filter(Boolean).join(', '),
    isShare ? `passed in ${[...tried].join(', ')}` : one.verification,
  ];
}
