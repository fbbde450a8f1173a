// What the place, the writer and the reader of a restic location share.
import { mapInLanes } from '../../../../core/base/all-or-first-error.ts';
import { systemClock } from '../../../../core/base/clock.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { describeBackups } from '../../format/backup-description.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import type { ResticSnapshot } from '../../format/restic-snapshot.ts';
import { NAMESPACES_AT_ONCE } from '../../format/volume-data.ts';
import type { DescriptionSnapshots } from './descriptions.ts';
import { leftoverSnapshotIds } from './leftovers.ts';
import { volumeRepository } from './location.ts';
import { lastErrorsOf, RESTIC_EXIT, listSnapshots, type ListedResticSnapshot } from './outcome.ts';
import type { Repositories } from './repositories.ts';

export interface ResticStore {
  readonly place: BackupLocation;
  readonly repositories: Repositories;
  readonly descriptions: DescriptionSnapshots;
  /** By namespace. One `forget` serves the new backup and all expired ones. */
  readonly pending: Map<string, LeftoverCleanup>;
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
  /** The snapshots of the repository, if this command has listed them after its writes. */
  readonly snapshots?: readonly ListedResticSnapshot[];
}

export function forgetLater({ pending }: ResticStore, wanted: LeftoverCleanup): void {
  const earlier = pending.get(wanted.namespace);
  const own = new Map([...(earlier?.own ?? []), ...wanted.own]);
  pending.set(wanted.namespace, { ...earlier, ...wanted, own });
}

export async function forgetPending(store: ResticStore): Promise<void> {
  const all = [...store.pending.values()];
  store.pending.clear();
  await mapInLanes(all, NAMESPACES_AT_ONCE, (one) =>
    forgetLeftovers(store, one).catch((error: unknown) => {
      store.repositories.work.signal.throwIfAborted();
      warnOfLeftovers(store, one.namespace, errorMessage(error));
    }),
  );
}

/** Forgets what no backup needs. If that fails, a later command does it. */
export async function forgetLeftovers(store: ResticStore, tidying: LeftoverCleanup): Promise<void> {
  const { namespace, own } = tidying;
  const { tag } = store.repositories;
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
  warnOfLeftovers(store, namespace, reason);
}

function warnOfLeftovers({ repositories }: ResticStore, namespace: string, reason: string): void {
  const { base, work } = repositories;
  work.warn(
    `unneeded snapshots stay in ${volumeRepository(base, namespace)} until a later backup or prune: ${reason}`,
  );
}
