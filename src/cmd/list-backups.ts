// `ordinal restore --list`: prints the backups of a source, and checks their age.
// `--release-hold` releases one that it shows as held.
import { formatBytes } from '../core/api/meta/byte-size.ts';
import { failureOf } from '../tools/backup/format/backup-description.ts';
import { scopeOf } from '../tools/backup/format/backup-format.ts';
import { listBackups, type ListedBackup } from '../tools/backup/format/read-backup.ts';
import type { Break } from '../tools/backup/format/volume-record.ts';
import { otherSubject, setKeyOf } from '../tools/backup/objects/set-name.ts';
import { staleBackups } from '../tools/backup/retention/backup-age.ts';
import { heldBackups, lossText, releaseCommand } from '../tools/backup/retention/holds.ts';
import { releaseHold } from '../tools/backup/retention/release-hold.ts';
import { failureText } from '../tools/backup/retention/last-backup.ts';
import { openPlace } from '../tools/backup/storage/open-place.ts';
import { systemClock } from '../core/base/clock.ts';
import { OrdinalError } from '../core/base/errors.ts';
import type { ClusterOptions } from '../core/client/open-cluster.ts';
import { printUntrusted as print } from './print-untrusted.ts';
import { textTable } from './text-table.ts';

export interface ListOptions extends Pick<ClusterOptions, 'namespace'> {
  readonly maxAge?: number;
  readonly releaseHold?: boolean;
}

/** Needs no cluster. With a set: its own backups, and those that contain it. */
export async function printBackups(
  from: string,
  set: string | undefined,
  options: ListOptions,
): Promise<void> {
  const { namespace, maxAge: maxAgeMs } = options;
  const { place, backup } = await openPlace(from, process.env);
  const other = set === undefined ? undefined : otherSubject(set, '');
  const ending = other ? setKeyOf(other).split('/')[1] : set?.split('/').at(-1);
  const isSetWord =
    set !== undefined && /^((sts|statefulsets?|oset|ordinalsets?)(\.[^/]+)?\/)?[^/]+$/.test(set);
  const isOfSet = (scope: string) =>
    (ending === undefined || scope.endsWith(`.${ending}`)) &&
    !(isSetWord && /^[^.]+\.(deployment|release|namespace)\./.test(scope)) &&
    (namespace === undefined || scope.startsWith(`${namespace}.`));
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
  const header = ['NAME', 'CREATED', 'CONTENTS', 'SIZE', 'STATE', 'VERIFICATION'];
  const rows: string[][] = [];
  for (const one of backups) {
    const isArchived = one.isArchived === true || (await place.isArchived?.(one.name)) === true;
    rows.push(backupRow({ ...one, isArchived }, held));
  }
  print(textTable([header, ...rows]));
  for (const one of backups) {
    for (const { what, reason } of one.info?.leftOut ?? [])
      print(`${one.name} lacks ${what}: ${reason}\n`);
    if (failureOf(one)) print(`${failureText(one)}\n`);
  }
  printHolds(backups, held);
  if (maxAgeMs === undefined) return;
  const named = [...new Set(backups.flatMap(scopesOf))].filter((scope) => scope !== 'all');
  const scopes = named.length > 0 ? named : ['all'];
  const stale = staleBackups(backups, { nowMs: systemClock.now(), maxAgeMs, scopes, all });
  if (stale.length === 0) return;
  const action =
    'check the Jobs that take and verify the backups; after a break, restore the earlier data or release its backup';
  throw new OrdinalError('ORD_BACKUP_STALE', stale.join('; '), { action });
}

export async function printRelease(from: string): Promise<void> {
  const name = await releaseHold(await openPlace(from, process.env));
  print(`released ${name}; --keep may now delete it\n`);
}

/** Those of the listed backups, and those of other backups that precede a break in them. */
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

function backupRow(backup: ListedBackup, held: ReadonlyMap<string, Break>): string[] {
  const { name, info, size, isArchived, verifications = [] } = backup;
  if (!info) return [name, '', '', formatBytes(size), isArchived ? 'archived' : 'damaged', ''];
  const part = info.divided?.[0] ? ` (members in ${info.divided[0].cluster})` : '';
  const whole = info.leftOut?.length ? 'partial' : 'complete';
  const state = info.previous ? 'replaced data' : whole;
  const followsBreak = info.breaks?.some((one) => one.state !== 'settled' && held.has(one.before));
  const remarks = [
    followsBreak && 'after a break',
    held.has(name) && 'held',
    isArchived && 'archived',
  ];
  const verified = verifications.length > 0 ? 'passed' : 'none';
  const contents = `${info.set ?? 'everything'}${part}`;
  return [
    name,
    `${info.created}`,
    contents,
    formatBytes(size),
    [state, ...remarks].filter(Boolean).join(', '),
    failureOf(backup) ? 'failed' : verified,
  ];
}
