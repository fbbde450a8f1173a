// `--keep`: removes old backups, but only those that are known to be of the same set and cluster,
// and never the last one that is complete and intact.
import { listOf } from '../volume-copy/plan/tar-messages.ts';
import type { Work } from '../volume-copy/work.ts';
import { describeBackups, isPartial, readDescription } from './backup-description.ts';
import { scopeOf, type BackupInfo } from './backup-format.ts';
import { readIntact, type BackupPlace } from './backup-place.ts';

export interface Retention {
  /** The backup that was just written or verified, each part of which was stored or checked. */
  readonly name: string;
  readonly info: BackupInfo;
  readonly clusterIds: readonly string[];
  readonly keep: number;
}

export async function removeOld(
  place: BackupPlace,
  { name: newest, info: own, clusterIds, keep }: Retention,
  { warn, signal }: Work,
): Promise<void> {
  const names = (await place.list()).filter(
    (name) => name < newest && scopeOf(name) === scopeOf(newest),
  );
  const older = await describeBackups(place, names);
  const unknown = older.filter(({ info }) => info?.cluster === undefined).map(({ name }) => name);
  if (unknown.length > 0 && older.length >= keep) {
    warn(
      `--keep cannot tell which cluster these backups are from, so delete them yourself when you no longer need them: ${listOf(unknown)}`,
    );
  }
  const ours = older.filter(
    ({ info }) =>
      info?.cluster !== undefined &&
      clusterIds.includes(info.cluster) &&
      info.set === own.set &&
      info.setKind === own.setKind,
  );
  const expired = ours.slice(0, Math.max(ours.length + 1 - keep, 0)).map(({ name }) => name);
  if (expired.length === 0) return;
  let lastGood: string | undefined;
  for (const { name, info } of isPartial(own) ? ours.toReversed() : []) {
    if (!info || isPartial(info) || !(await isIntact(place, name, signal))) continue;
    lastGood = name;
    break;
  }
  for (const name of expired) {
    if (name === lastGood) warn(`the backup ${name} is kept, because it is the last complete one`);
    else await place.remove(name);
  }
}

async function isIntact(place: BackupPlace, backup: string, signal: AbortSignal): Promise<boolean> {
  const description = await readDescription(place, backup);
  for (const [file, digest] of description?.sums ?? []) {
    signal.throwIfAborted();
    if (!(await readIntact(place, { backup, file, digest }))) return false;
  }
  return description !== undefined;
}
