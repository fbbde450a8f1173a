// What the place, the writer and the reader of a restic location share.
import { systemClock } from '../../../../core/base/clock.ts';
import { describeBackups } from '../../format/backup-description.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import type { ResticSnapshot } from '../../format/restic-snapshot.ts';
import type { DescriptionSnapshots } from './descriptions.ts';
import { leftoverSnapshotIds } from './leftovers.ts';
import { volumeRepository } from './location.ts';
import { lastErrorsOf, RESTIC_EXIT, listSnapshots, type ListedResticSnapshot } from './outcome.ts';
import type { Repositories } from './repositories.ts';

export interface ResticStore {
  readonly place: BackupLocation;
  readonly repositories: Repositories;
  readonly descriptions: DescriptionSnapshots;
}

/** The snapshots of each backup, the oldest first. Undefined if its description is damaged. */
export async function storedSnapshots({ place }: ResticStore) {
  const all = await describeBackups(place, await place.list());
  return new Map(all.map(({ name, info }) => [name, info && (info.snapshots ?? [])]));
}

export interface LeftoverCleanup {
  readonly namespace: string;
  /**
   * Maps each backup that this command has written or deleted to the snapshots that the backup
   * needs now.
   */
  readonly own: ReadonlyMap<string, readonly ResticSnapshot[]>;
  /** The snapshots of the repository, if they have just been listed. */
  readonly snapshots?: readonly ListedResticSnapshot[];
}

/** Forgets what no backup needs. If that fails, a later command does it. */
export async function forgetLeftovers(store: ResticStore, tidying: LeftoverCleanup): Promise<void> {
  const { namespace, own } = tidying;
  const { tag, base, work } = store.repositories;
  const restic = store.repositories.volumes(namespace);
  const snapshots = tidying.snapshots ?? (await listSnapshots(restic));
  const all = [...(await storedSnapshots(store)), ...own];
  const needed = new Map(all.map(([name, some]) => [name, some?.map(({ id }) => id)]));
  const { isWhole } = store.descriptions;
  const ids = leftoverSnapshotIds(snapshots, { tag, needed, isWhole, nowMs: systemClock.now() });
  if (ids.length === 0) return;
  let outcome = await restic(['forget', ...ids]);
  if (outcome.exitCode === RESTIC_EXIT.locked) {
    await restic(['unlock']);
    outcome = await restic(['forget', ...ids]);
  }
  if (outcome.exitCode === 0) return;
  const reason = outcome.exitCode === RESTIC_EXIT.locked ? 'it is in use' : lastErrorsOf(outcome);
  work.warn(
    `unneeded snapshots stay in ${volumeRepository(base, namespace)} until a later backup or prune: ${reason}`,
  );
}
