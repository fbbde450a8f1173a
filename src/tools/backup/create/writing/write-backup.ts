// Stores one backup: its objects, the data of its volumes and its description.
import { groupKindOf } from '../../../../core/api/meta/group-kind.ts';
import {
  keyOf,
  namespaceOf,
  nameOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { systemClock } from '../../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { VERSION } from '../../../../core/base/version.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import type { DescribedBackup } from '../../format/backup-description.ts';
import {
  bytesMaxOf,
  ENCRYPTED_SUFFIX,
  FORMAT,
  formatSums,
  INFO_FILE,
  NAMESPACE_FILE,
  OBJECTS_FILE,
  OWNERS_FILE,
  scopeName,
  SUMS_FILE,
  type BackupInfo,
  type ClusterIdentity,
  type LeftOutItem,
} from '../../format/backup-format.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import { readClusterIdentity, legacyClusterIdOf } from '../../format/cluster-id.ts';
import { digestsOf, type FileContent } from '../../format/content.ts';
import {
  openEncryption,
  type Encryption,
  type EncryptionOptions,
} from '../../format/encryption.ts';
import { fieldOwners } from '../../format/field-owners.ts';
import { futureWarnings } from '../../format/future-backups.ts';
import { isCutShort } from '../../format/partial.ts';
import type { WriteTotals } from '../../format/volume-data.ts';
import type { PreviousBackup } from '../../format/volume-index.ts';
import type { VolumeMeasure } from '../../format/volume-record.ts';
import type { NamespaceFacts } from '../../objects/namespace-facts.ts';
import { describeRelatedBackups } from '../../retention/read-history.ts';
import { removeExpiredBackups } from '../../retention/remove-old.ts';
import { replacedBackup } from '../../retention/replaced-backup.ts';
import { restoreGuard, type GuardOptions } from '../../retention/restore-guard.ts';
import type { RetentionPolicy } from '../../retention/retention.ts';
import { beginBackup } from '../../storage/begin-backup.ts';
import { refuseClearText } from './clear-text.ts';
import { DeferredTasks } from './deferred-tasks.ts';
import { findEarlier } from './find-earlier.ts';
import { loadYamlWriter, objectsFile, withEncryptedContent } from './objects-file.ts';
import type { BackupOutput, PartWriterOptions } from './part-writer.ts';
import { warnOfHistoryBreaks, withHistory } from './record-history.ts';
import { archiveWriter } from './write-volumes.ts';

export interface BackupContent {
  readonly objects: readonly KubernetesObject[];
  readonly leftOut: readonly LeftOutItem[];
  readonly details?: Pick<
    BackupInfo,
    | 'notes'
    | 'claimsWithoutData'
    | 'divided'
    | 'setKind'
    | 'covers'
    | 'previous'
    | 'excluded'
    | 'unready'
  >;
  readonly namespace?: NamespaceFacts | undefined;
}

export interface NewBackup extends EncryptionOptions, RetentionPolicy, GuardOptions {
  readonly cluster: OpenCluster;
  /** As in `BackupInfo`; undefined for a backup of everything. */
  readonly set: string | undefined;
  /** What is known of its objects before it begins. */
  readonly objects: readonly KubernetesObject[];
  /** Writes the data of the volumes to `output`, and returns what else the backup contains. */
  collect(output: BackupOutput): Promise<BackupContent>;
}

/** If it throws, nothing of the new backup is left in the place. */
export async function writeBackup(
  place: BackupLocation,
  wanted: NewBackup,
  work: OperationContext,
): Promise<WriteTotals['written'] & { readonly name: string }> {
  const { cluster, set, source, client } = wanted;
  const encryption = await encryptionFor(place, wanted);
  const created = new Date(systemClock.now()).toISOString();
  const [here, names] = await Promise.all([
    readClusterIdentity(cluster.client, set?.split('/')[0]),
    place.list(),
  ]);
  for (const warning of futureWarnings(names, Date.parse(created))) work.warn(...warning);
  const scope = scopeName(set);
  const { earlier, damaged } = await findEarlier(place, { scope, names, here, created }, work);
  if (!encryption) await refuseClearText(place, { ...wanted, scope, names, here });
  work.signal.throwIfAborted();
  const { name, draft } = await beginBackup(place, { created, set, names }, work.warn);
  const written = { bytes: 0, newBytes: 0 };
  const idleWork = new DeferredTasks();
  const describeEarlier = idleWork.add(() => describeRelatedBackups(place, scope, names));
  idleWork.add(loadYamlWriter);
  const stopChecking = checkWhileWaiting(earlier, idleWork);
  const output = {
    draft,
    earlier,
    encryption,
    written,
    sums: new Map<string, string>(),
    measures: new Map<string, VolumeMeasure>(),
    leftOut: new Map<string, LeftOutItem>(),
    idleWork,
    cleanups: [] as Promise<void>[],
    onVolume: stopChecking,
  };
  const volumes = place.engine?.writer(name, output, cluster) ?? archiveWriter(output);
  let info: BackupInfo;
  let related: DescribedBackup[];
  try {
    const own = { volumes, backup: name, unmatchedExclusions: new Map() };
    const content = await wanted.collect({ ...output, ...own });
    const stored = await volumes.complete();
    info = { ...describe(content, { created, set, here, encryption, damaged }), ...stored };
    related = await describeEarlier();
    const history = { ...content, ...output, name, info, earlier: related };
    if (!info.previous) info = await withHistory(place, history);
    await writeObjects(output, info, content);
    work.signal.throwIfAborted();
    const sums = withinLimit(SUMS_FILE, Buffer.from(formatSums(output.sums)));
    if (isCutShort(info) && draft.finishBeside) await draft.finishBeside(sums);
    else {
      const last =
        draft.finishBeside && replacedBackup({ name, info, here, policy: wanted }, related);
      const isNeeded = last && (await restoreGuard(place, wanted, work)(last));
      await draft.finish(sums, isNeeded ? undefined : last);
    }
  } catch (error) {
    // The first error is the one to report.
    await draft.abandon().catch((cause: unknown) => {
      work.warn(`the files of the unfinished backup ${name} are left: ${errorMessage(cause)}`);
    });
    throw error;
  } finally {
    stopChecking();
    await Promise.all(output.cleanups);
  }
  warnOfHistoryBreaks({ name, info, earlier: related }, work);
  await removeExpiredBackups(place, { name, info, here, policy: wanted, source, client }, work);
  return { name, bytes: written.bytes, newBytes: Math.min(written.newBytes, written.bytes) };
}

async function encryptionFor(place: BackupLocation, options: EncryptionOptions) {
  const encryption = await openEncryption(options);
  if (!encryption || !place.engine) return encryption;
  const message = 'restic encrypts a backup with its password, and takes no age keys';
  throw new OrdinalError('ORD_RESTIC', message, { action: 'omit the recipients' });
}

interface Circumstances {
  readonly created: string;
  readonly set: string | undefined;
  readonly here: ClusterIdentity;
  readonly encryption: Encryption | undefined;
  readonly damaged: readonly string[];
}

function describe(
  { objects, leftOut, details }: BackupContent,
  { created, set, here, encryption, damaged }: Circumstances,
): BackupInfo {
  const cluster = legacyClusterIdOf(here);
  const isOfSet = objects.some((object) => isSet(object) && keyOf(object) === set);
  const operated = objects.find(
    (object) => set === `${namespaceOf(object)}/${object.kind.toLowerCase()}.${nameOf(object)}`,
  );
  return {
    format: FORMAT,
    created,
    ordinal: VERSION,
    ...(set === undefined ? {} : { set }),
    ...(operated && !isOfSet && { setKind: groupKindOf(operated) }),
    // Replaced data gets no `cluster`, so that `--keep` of earlier versions does not count it.
    // Those versions ignore the format, but count only backups with a `cluster`.
    ...(cluster === undefined ? {} : { ...(!details?.previous && { cluster }), identity: here }),
    ...(encryption && { recipients: encryption.recipients }),
    ...(leftOut.length === 0 ? {} : { leftOut }),
    ...(damaged.length > 0 && { unsharedWith: damaged }),
    ...details,
  };
}

async function writeObjects(
  { draft, encryption, sums }: PartWriterOptions,
  info: BackupInfo,
  { objects, namespace }: BackupContent,
): Promise<void> {
  const { encodeYaml } = await loadYamlWriter();
  const write = async (file: string, content: FileContent) => {
    sums.set(file, (await digestsOf(withinLimit(file, content))).sha256);
    await draft.write(file, content);
  };
  const writeSecret = (file: string, content: FileContent) =>
    encryption
      ? withEncryptedContent(content, encryption, (encrypted) =>
          write(file + ENCRYPTED_SUFFIX, encrypted),
        )
      : write(file, content);
  await write(INFO_FILE, Buffer.from(encodeYaml(info)));
  await writeSecret(OBJECTS_FILE, await objectsFile(objects));
  await writeSecret(OWNERS_FILE, Buffer.from(JSON.stringify(fieldOwners(objects))));
  if (namespace) await writeSecret(NAMESPACE_FILE, Buffer.from(JSON.stringify(namespace)));
}

/** A backup that a restore would refuse must not succeed. */
function withinLimit<T extends FileContent>(file: string, content: T): T {
  if (content.length <= bytesMaxOf(file)) return content;
  const message = `${file} would be larger than the limit of ${bytesMaxOf(file) / 2 ** 20} MiB`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: 'back up one set at a time' });
}

/** Uses the time until the snapshots are mounted to check the parts that may be reused. */
function checkWhileWaiting(
  earlier: PreviousBackup | undefined,
  idleWork: DeferredTasks,
): () => void {
  let isStopped = false;
  const check = async ({ place, backup, sums }: PreviousBackup) => {
    for (const [file, digest] of sums) {
      if (isStopped) return;
      if (file.startsWith('volumes/')) await place.checkAhead?.({ backup, file, digest });
    }
  };
  if (earlier) idleWork.add(() => check(earlier));
  return () => void (isStopped = true);
}
