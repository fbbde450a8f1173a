// The data that a restore replaces is stored as a backup, so that the restore can be undone. No
// restore picks such a backup unless it is named.
import type { Secret } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { titleOf, nameOf, uidOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { systemClock } from '../../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { coordinationRecords } from '../../../members/read-coordination-records.ts';
import { backupObjects } from '../../create/objects/backup-objects.ts';
import { lastBackupIfEncrypted } from '../../create/writing/clear-text.ts';
import type { BackupOutput } from '../../create/writing/part-writer.ts';
import { writeBackup } from '../../create/writing/write-backup.ts';
import { describeBackups, isReplacedDataOfCopy } from '../../format/backup-description.ts';
import { scopeName, backupScopeOf } from '../../format/backup-format.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import { readClusterIdentity, clusterOriginOf } from '../../format/cluster-id.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { isSetName, setKeyOf, type SetName } from '../../objects/set-name.ts';
import { isRestic } from '../../plan/restic-names.ts';
import { type RestoreRecord, undoArguments } from '../../plan/restore-record.ts';
import { replacedDataOf } from '../../plan/unfinished-restore.ts';
import { removeBackups } from '../../retention/remove-old.ts';
import { expiredDataOfCopy } from '../../retention/retention.ts';
import { isFolder, isRemote, openLocation } from '../../storage/open-location.ts';
import { isRefreshOfCopy } from '../plan/decide-restore.ts';
import { changedKeys, type RestoredPasswords } from '../plan/plan-passwords.ts';
import { storedSubject } from '../request/open-backup.ts';
import { restoreRecordFor, backupPathOf, type DecidedRestore } from '../request/restore-command.ts';
import type { ReplacedData } from '../request/restore-options.ts';
import type { VolumeRefill } from './refill-volumes.ts';
import type { RestoredMember } from './restored-members.ts';
import { presentSecrets } from './secrets/restore-passwords.ts';

export interface PreviousData {
  readonly record: RestoreRecord;
  /** Stores the present data as a backup. Absent with `discardPrevious`. */
  readonly save?: (refills: readonly VolumeRefill[]) => Promise<string>;
  /** The Secrets of `passwords`, as this run has stored them. Empty until `save` has succeeded. */
  readonly savedSecrets: readonly Secret[];
  /** Finds the data that this run has stored, or else that of the run that it continues. */
  find(): Promise<ReplacedData | undefined>;
  /** After a successful refresh: deletes the expired data of earlier runs, but never `own`. */
  expire?(own: ReplacedData | undefined): Promise<void>;
}

interface Replaced extends DecidedRestore {
  readonly members: readonly RestoredMember[];
  readonly subject: SetName;
  readonly sets: readonly AnySet[];
  /** The workloads that only the backup has. */
  readonly missing: readonly KubernetesObject[];
  readonly passwords?: readonly RestoredPasswords[];
}

/** It refuses a location that cannot take the data, and writes nothing until `save` is called. */
export async function previousData(
  cluster: OpenCluster,
  replaced: Replaced,
  work: OperationContext,
): Promise<PreviousData> {
  const { options, backup, subject, members } = replaced;
  const record = restoreRecordFor(replaced);
  const savedSecrets: Secret[] = [];
  if (options.discardPrevious)
    return { record, savedSecrets, find: () => Promise.resolve(undefined) };
  const target = targetOf(options, backup.name);
  refuseOtherFormat(target, options.from);
  // `find` runs after the attempt, which may have succeeded although its signal was aborted.
  const { signal } = operationContextOf(options);
  const { place } = await openLocation(target, options.environment ?? {}, { ...work, signal });
  await refuseClearText(cluster, replaced, place);
  let saved: string | undefined;
  return {
    record,
    savedSecrets,
    async save(refills) {
      const secrets = await presentSecrets(cluster.client, replaced.passwords ?? []);
      const wanted = {
        cluster,
        set: setKeyOf(subject),
        objects: subjectObjects(backup.objects, subject),
        recipients: backup.info.recipients,
        collect: (output: BackupOutput) =>
          collectPrevious(cluster, { ...replaced, refills, secrets, output }),
      };
      const { name } = await writeBackup(place, wanted, work).catch((cause: unknown) => {
        work.signal.throwIfAborted();
        throw notStoredError(target, cause);
      });
      saved = backupPathOf(target, name);
      savedSecrets.push(...secrets);
      work.warn(`the previous data is stored as ${saved}`);
      return saved;
    },
    async find() {
      const unfinished = members.filter((member) => member.unfinished);
      const source =
        saved ??
        replacedDataOf(
          unfinished.flatMap(({ volumes }) => volumes.flatMap(({ live }) => live ?? [])),
        );
      // Points the user to data that earlier runs have stored. If a completed restore is repeated,
      // the data that it replaces is only the result of the first run.
      const earlier = (await storedFor(cluster, { place, subject }))
        .filter(
          ({ name, info }) => info?.previous?.replacedBy === backup.name && !source?.endsWith(name),
        )
        .map(({ name }) => backupPathOf(target, name));
      if (earlier.length > 0)
        work.warn(
          `the data from before an earlier restore of this backup is in ${abbreviatedList(earlier)}`,
        );
      // A restore that undoes an unfinished one stores no data. It offers no undo command, which
      // would only name the backup that was just restored.
      return source === undefined || source.endsWith(backup.name)
        ? undefined
        : { source, undo: [undoArguments(record, source, subject.namespace)] };
    },
    expire: (own) => expireEarlier(cluster, { place, subject, own }, work),
  };
}

function notStoredError(target: string, cause: unknown): OrdinalError {
  const message = `the present data cannot be stored in ${target}, so nothing was changed: ${errorMessage(cause)}`;
  const action = 'name another location with --previous-to, or add --discard-previous';
  return new OrdinalError('ORD_RESTORE', message, { action, cause });
}

async function expireEarlier(
  cluster: OpenCluster,
  {
    place,
    subject,
    own,
  }: { place: BackupLocation; subject: SetName; own: ReplacedData | undefined },
  work: OperationContext,
): Promise<void> {
  const stored = await storedFor(cluster, { place, subject });
  const earlier = stored.filter(({ name }) => !own?.source.endsWith(name));
  const backups = expiredDataOfCopy(earlier, systemClock.now());
  await removeBackups(place, { backups, client: cluster.client }, work);
}

function refuseOtherFormat(target: string, source: string): void {
  if (isRestic(target) !== isRestic(source)) {
    const message = 'the replaced data has to be stored in the same format as the backup';
    const action = 'give --previous-to a location with restic: only if the source has it too';
    throw new OrdinalError('ORD_RESTORE', message, { action });
  }
}

/** The replaced data is encrypted like the restored backup, which may be from before the keys. */
async function refuseClearText(
  { client }: OpenCluster,
  { options, backup, members, subject }: Replaced,
  target: BackupLocation,
): Promise<void> {
  if (target.engine || backup.info.recipients) return;
  if (members.every(({ unfinished }) => unfinished)) return;
  // The replaced data of a backup file goes into a folder beside it.
  const isLocalSource = options.previousTo === undefined && !isRemote(options.from);
  const place = isLocalSource ? (await openLocation(options.from, {})).place : target;
  const last = await lastBackupIfEncrypted(place, {
    scope: scopeName(setKeyOf(subject)),
    objects: subjectObjects(backup.objects, subject),
    // Storing the data reports a location that cannot be read, and checks its encryption again.
    names: await place.list().catch(() => []),
    here: await readClusterIdentity(client, subject.namespace),
  });
  if (!last) return;
  const message = `the restored backup is not encrypted, so the present data and Secrets would be stored in clear text beside the encrypted backup ${last.name}`;
  const action = 'name another location for them with --previous-to';
  throw new OrdinalError('ORD_BACKUP_KEY', message, { action });
}

/**
 * Returns the location for the replaced data. A backup file holds only one backup, so in that case
 * the data goes into a folder beside the file.
 */
function targetOf({ from, previousTo }: Replaced['options'], backup: string): string {
  const words = previousTo ?? from;
  if (words.replace(/\/+$/, '') === backup) return './';
  const location = words.replace(new RegExp(`/+${backup}/*$`), '/');
  if (isRemote(location) || isFolder(location)) return location;
  return `${location.replace(/\/+$/, '')}.previous/`;
}

async function storedFor(
  { client }: OpenCluster,
  { place, subject }: { place: BackupLocation; subject: SetName },
) {
  const names = (await place.list()).filter(
    (name) => backupScopeOf(name) === scopeName(setKeyOf(subject)),
  );
  const here = await readClusterIdentity(client, subject.namespace);
  return (await describeBackups(place, names)).filter(
    ({ info }) => info?.previous && clusterOriginOf(info, here) === 'own',
  );
}

async function collectPrevious(
  cluster: OpenCluster,
  {
    options,
    decision,
    backup,
    subject,
    sets,
    missing,
    passwords = [],
    refills,
    secrets,
    output,
  }: Replaced & {
    refills: readonly VolumeRefill[];
    secrets: readonly Secret[];
    output: BackupOutput;
  },
) {
  const own = isSetName(subject) ? { ...subject, kind: sets[0]!.kind } : subject;
  const claims = refills.flatMap((refill) => refill.mounted);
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
  const [item] = output.leftOut.values();
  if (item) throw new OrdinalError('ORD_VOLUME_DATA', `it would lack ${item.what}: ${item.reason}`);
  const known = new Set(objects.map(uidOf));
  const isKept = options.keepPrevious === true;
  const isOfCopy =
    isRefreshOfCopy(decision) || (isReplacedDataOfCopy(backup) && !decision.isPromotion);
  const keys = passwords.flatMap((one) =>
    changedKeys(one).map((key) => `${nameOf(one.live)}/${key}`),
  );
  const details = { ...(isOfCopy && { isOfCopy }), ...(keys.length > 0 && { passwords: keys }) };
  const titles = secrets.map(titleOf);
  return {
    objects: [
      ...objects.filter((object) => !isClaim(object) && !titles.includes(titleOf(object))),
      ...secrets,
      ...claims,
      ...records.filter((record) => !known.has(uidOf(record))),
    ],
    leftOut: [],
    details: { previous: { replacedBy: backup.name, isKept, ...details } },
  };
}
