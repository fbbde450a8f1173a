// The data that a restore in place replaces is stored as a backup until the set is ready.
// No restore picks such a backup unless it is named.
import { join } from 'node:path';
import { uidOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { Work } from '../../../../core/volume-copy/work.ts';
import { describeBackups } from '../../format/backup-description.ts';
import { scopeName, scopeOf } from '../../format/backup-format.ts';
import { backupObjects } from '../../create/backup-objects.ts';
import type { BackupPlace } from '../../storage/backup-place.ts';
import { identityOf, originOf } from '../../format/cluster-id.ts';
import { coordinationRecords } from './coordination-records.ts';
import { isClaim } from '../../objects/stored-objects.ts';
import type { BackupSource } from '../open-backup.ts';
import { isFolder, openPlace } from '../../storage/open-place.ts';
import type { PartWriterOptions } from '../../create/part-writer.ts';
import type { ReadBackup } from '../../format/read-backup.ts';
import type { Refill } from './refill-volumes.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { storedSubject } from './in-place-plan.ts';
import { isSetName, setKeyOf, type SetName } from '../../objects/set-name.ts';
import { writeBackup } from '../../create/write-backup.ts';

export interface PreviousOptions {
  /** The folder or bucket for the data that is replaced. Default: that of the backup. */
  readonly previousTo?: string | undefined;
  /** Keep that data even when the set is ready. */
  readonly keepPrevious?: boolean | undefined;
  /** Do not store that data at all. */
  readonly discardPrevious?: boolean | undefined;
}

export interface PreviousData {
  save(refills: readonly Refill[]): Promise<void>;
  /** The sources of what is stored for this set, the oldest first. */
  list(): Promise<string[]>;
  /** Deletes what was stored only until the set is ready, also by runs that were killed. */
  drop(): Promise<void>;
}

interface Replaced {
  readonly options: BackupSource & PreviousOptions;
  readonly backup: ReadBackup;
  readonly subject: SetName;
  readonly sets: readonly AnySet[];
  /** The workloads that only the backup has. */
  readonly missing: readonly KubernetesObject[];
}

export async function previousData(
  cluster: OpenCluster,
  replaced: Replaced,
  work: Work,
): Promise<PreviousData> {
  const { options, backup, subject } = replaced;
  const target = targetOf(options, backup.name);
  const { place } = await openPlace(target, options.environment ?? {}, work);
  const sourceOf = (name: string) =>
    target.startsWith('s3:') ? `${target.replace(/\/+$/, '')}/${name}` : join(target, name);
  const stored = () => storedFor(cluster, { place, subject });
  return {
    async save(refills) {
      const collect = (output: PartWriterOptions) =>
        collectPrevious(cluster, { ...replaced, refills, output });
      const wanted = {
        cluster,
        set: setKeyOf(subject),
        recipients: backup.info.recipients,
        collect,
      };
      const { name } = await writeBackup(place, wanted, work).catch((cause: unknown) => {
        work.signal.throwIfAborted();
        const message = `the present data cannot be stored in ${target}, so nothing was changed: ${errorMessage(cause)}`;
        const action = 'name another location with --previous-to, or add --discard-previous';
        throw new OrdinalError('ORD_RESTORE', message, { action, cause });
      });
      const limit = options.keepPrevious ? '' : ', until the application is ready';
      work.warn(`the previous data is stored as ${sourceOf(name)}${limit}`);
    },
    list: async () => (await stored()).map(({ name }) => sourceOf(name)),
    async drop() {
      for (const { name, info } of await stored()) {
        if (info?.previous?.isKept || options.keepPrevious) continue;
        await place.remove(name).catch((error: unknown) => {
          work.warn(
            `the previous data in ${sourceOf(name)} could not be deleted: ${errorMessage(error)}`,
          );
        });
      }
    },
  };
}

/** A file holds only one backup, so the data goes into a folder beside it. */
function targetOf({ from, previousTo }: Replaced['options'], backup: string): string {
  const words = previousTo ?? from;
  if (words.replace(/\/+$/, '') === backup) return './';
  const location = words.replace(new RegExp(`/+${backup}/*$`), '/');
  if (location.startsWith('s3:') || isFolder(location)) return location;
  return `${location.replace(/\/+$/, '')}.previous/`;
}

async function storedFor(
  { client }: OpenCluster,
  { place, subject }: { place: BackupPlace; subject: SetName },
) {
  const names = (await place.list()).filter(
    (name) => scopeOf(name) === scopeName(setKeyOf(subject)),
  );
  const here = await identityOf(client, subject.namespace);
  return (await describeBackups(place, names)).filter(
    ({ info }) => info?.previous && originOf(info, here) === 'own',
  );
}

async function collectPrevious(
  cluster: OpenCluster,
  {
    options,
    backup,
    subject,
    sets,
    missing,
    refills,
    output,
  }: Replaced & { refills: readonly Refill[]; output: PartWriterOptions },
) {
  const own = isSetName(subject) ? { ...subject, kind: sets[0]!.kind } : subject;
  const claims = refills.flatMap((refill) => refill.claims);
  // A release or a workload that no longer exists cannot be read, so the backup stands in for it.
  const present = await backupObjects(cluster, own).catch((error: unknown) => {
    if (error instanceof OrdinalError && error.code === 'ORD_BACKUP_WHAT') return undefined;
    throw error;
  });
  const objects =
    present && missing.length === 0
      ? present.objects
      : subjectObjects(backup.objects, storedSubject(backup, subject));
  const records = await coordinationRecords(cluster.client, sets);
  for (const refill of refills) await refill.save(output);
  const known = new Set(objects.map(uidOf));
  return {
    objects: [
      ...objects.filter((object) => !isClaim(object)),
      ...claims,
      ...records.filter((record) => !known.has(uidOf(record))),
    ],
    leftOut: [],
    details: { previous: { replacedBy: backup.name, isKept: options.keepPrevious === true } },
  };
}
