// Finds a backup and reads it. Every file is checked against its digest.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { splitDocuments } from '../../../core/api/meta/yaml-documents.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { warningOf, type Warn } from '../../../core/base/pure/warning.ts';
import type { Client } from '../../../core/client/client.ts';
import { objectsOf } from '../../../core/client/manifest-objects.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import {
  describeBackups,
  isReplacedDataOfCopy,
  readDescription,
  type BackupDescription,
  type DescribedBackup,
} from '../format/backup-description.ts';
import {
  backupScopeOf,
  damagedBackupError,
  ENCRYPTED_SUFFIX,
  FORMATS,
  ignoreDamaged,
  isEncrypted,
  isInFuture,
  NAMESPACE_FILE,
  namespaceIn,
  OBJECTS_FILE,
  OWNERS_FILE,
  RESTIC_FORMAT,
  sha256,
  storedVolumes,
  type BackupInfo,
  type ClusterIdentity,
  type StoredVolumeFiles,
} from '../format/backup-format.ts';
import type { BackupLocation } from '../format/backup-location.ts';
import { readClusterIdentity, clusterOriginOf } from '../format/cluster-id.ts';
import { keyError, openDecryption, type DecryptionOptions } from '../format/encryption.ts';
import { withFieldOwners, type FieldOwners } from '../format/field-owners.ts';
import { futureWarnings, inOrderOfTime } from '../format/future-backups.ts';
import { scopeText, backupViewsWithScope, backupViewForScope } from '../format/scope-view.ts';
import { damagedVerificationsWarning, readVerifications } from '../format/verifications.ts';
import type { VolumeReader } from '../format/volume-data.ts';
import { parseNamespaceFacts, type NamespaceFacts } from '../objects/namespace-facts.ts';
import { checkHistoryBreaks, historyBreakText, unresolvedBreaks } from '../retention/holds.ts';
import {
  failedVerificationText,
  lastBackup,
  type BackupChoiceOptions,
} from '../retention/last-backup.ts';
import { unreadyWarning } from '../retention/last-ready.ts';
import { describeRelatedBackups } from '../retention/read-history.ts';
import { refuseSeveralClusters } from '../retention/several-clusters.ts';
import type { OpenedLocation } from '../storage/open-location.ts';
import { archiveReader } from './archive-reader.ts';

export interface ReadBackup {
  readonly name: string;
  readonly info: BackupInfo;
  readonly objects: readonly KubernetesObject[];
  readonly volumes: readonly StoredVolumeFiles[];
  readonly namespace?: NamespaceFacts | undefined;
  readonly reader: VolumeReader;
  /** The archive of a volume in the plain format. Throws OrdinalError `ORD_BACKUP_DAMAGED`. */
  data(volume: StoredVolumeFiles): AsyncIterable<Buffer>;
}

export interface ReadBackupOptions
  extends DecryptionOptions, Omit<BackupChoiceOptions, 'here' | 'scope'> {
  /** The backups of this client's cluster are preferred. */
  readonly client?: Client;
  /** The namespace by which this cluster is identified. Default: that of the scope. */
  readonly homeNamespace?: string | undefined;
  /** For a copy with the names of its original, which can only be in another cluster. */
  readonly prefersOtherCluster?: boolean;
  /** Whether the scope names an operator's object, or a set whose name contains a dot. */
  readonly isOperated?: boolean | undefined;
  /** Narrows the candidates for the last backup, unless the newest is from this cluster. */
  readonly narrow?: (backups: readonly DescribedBackup[]) => Promise<readonly DescribedBackup[]>;
  /** The backup is only verified or read, so no advice names the options of a restore. */
  readonly isInspection?: boolean | undefined;
  /** The caller has chosen the backup that it names, and has warned of its breaks. */
  readonly areBreaksReported?: boolean;
  readonly warn?: Warn | undefined;
}

/** Parts that are fetched while an earlier one is being sent. Each has at most 16 MiB. */
const READ_AHEAD = 3;
/** The API server stores no object of more than a few MiB. */
const DOCUMENT_LENGTH_MAX = 16 * 2 ** 20;

/** Reads the backup that was named, or else the last one that covers the scope. */
export async function readBackup(
  { place, backup }: OpenedLocation,
  scope: string | undefined,
  options: ReadBackupOptions = {},
): Promise<ReadBackup> {
  const name = backup ?? (await latestBackupName(place, scope, options));
  const description = await readDescription(place, name);
  if (!description) throw missing(`the backup ${name} does not exist or was never finished`);
  const { info, sums } = description;
  if (!(place.engine ? [RESTIC_FORMAT] : FORMATS).includes(info.format)) {
    const action =
      info.format === RESTIC_FORMAT
        ? 'its volumes are in restic, so name that location'
        : 'use the version of Ordinal that wrote it, or a newer one';
    const message = `the backup ${name} has format ${info.format}, which this version does not support`;
    throw new OrdinalError('ORD_BACKUP_FORMAT', message, { action });
  }
  const onDamage = () => options.warn?.(damagedVerificationsWarning(name));
  const verifications = options.isRehearsal ? [] : await readVerifications(place, name, onDamage);
  const described = { name, info, verifications };
  const failure = failedVerificationText(scope ? backupViewForScope(described, scope) : described);
  if (failure) options.warn?.(`the backup ${failure}`);
  if (backup !== undefined && info.breaks && !options.areBreaksReported) {
    const all = await describeRelatedBackups(place, backupScopeOf(name), await place.list());
    for (const historyBreak of unresolvedBreaks(described, all, scope))
      options.warn?.(
        ...warningOf(
          'history-break',
          `in ${name}, ${historyBreakText(historyBreak, all)}; name that held backup for the earlier data`,
        ),
      );
  }
  if (backup === undefined && !options.isRehearsal && info.unready?.length) {
    const all = await describeRelatedBackups(place, backupScopeOf(name), await place.list());
    const warning = unreadyWarning({ name, info }, all, scope);
    if (warning) options.warn?.(warning);
  }
  const read = await readerOf(place, { ...description, name }, options);
  const suffix = isEncrypted(info) ? ENCRYPTED_SUFFIX : '';
  const objects = parseObjects((await read(OBJECTS_FILE + suffix)).toString(), name);
  const owners = sums.has(OWNERS_FILE + suffix) ? await read(OWNERS_FILE + suffix) : '{}';
  const facts = sums.has(NAMESPACE_FILE + suffix) ? await read(NAMESPACE_FILE + suffix) : undefined;
  const sizes = await place.sizes(name);
  const sizeOf = (files: readonly string[]) =>
    files.reduce((sum, file) => sum + (sizes.get(file) ?? 0), 0);
  const data = ({ files }: StoredVolumeFiles) => readAhead(files, read);
  return {
    name,
    info,
    objects: withFieldOwners(objects, parseOwners(owners.toString(), name)),
    volumes: storedVolumes(description).map((volume) => ({
      ...volume,
      bytes: sizeOf(volume.files),
    })),
    namespace: facts && parseNamespaceFacts(facts.toString(), name),
    reader: place.engine?.reader({ name, info }) ?? archiveReader(name, data),
    data,
  };
}

async function readerOf(
  place: BackupLocation,
  { name, info, sums }: BackupDescription & { readonly name: string },
  { identityFiles = [], warn }: ReadBackupOptions,
): Promise<(file: string) => Promise<Buffer>> {
  const read = async (file: string) => {
    const content = await place.read(name, file);
    if (!content && !(await place.list()).includes(name)) {
      const action = 'retention or `backup prune` may have run; run the command again';
      throw missing(`the backup ${name} was deleted while it was being read`, action);
    }
    if (!content) throw damagedBackupError(name, file, 'is missing');
    if (sha256(content) !== sums.get(file)) throw damagedBackupError(name, file);
    return content;
  };
  if (!isEncrypted(info)) {
    if (identityFiles.length > 0) warn?.(`the backup ${name} is not encrypted`);
    return read;
  }
  const action = `use --identity with the private key of ${abbreviatedList(info.recipients ?? [], ' or ')}`;
  if (identityFiles.length === 0) throw keyError(`the backup ${name} is encrypted`, action);
  const decrypt = await openDecryption(identityFiles);
  return async (file) => {
    const content = await decrypt(await read(file)).catch((error: unknown) => {
      throw damagedBackupError(name, file, `cannot be decrypted: ${errorMessage(error)}`);
    });
    if (content) return content;
    throw keyError(
      `no key in ${identityFiles.join(' or ')} can decrypt the backup ${name}`,
      action,
    );
  };
}

async function* readAhead(files: readonly string[], read: (file: string) => Promise<Buffer>) {
  const pending: Promise<Buffer>[] = [];
  for (const file of files) {
    const part = read(file);
    part.catch(() => {}); // the error is thrown when the reader reaches this part
    pending.push(part);
    if (pending.length > READ_AHEAD) yield* pending.splice(0, 1);
  }
  yield* pending;
}

/**
 * Parses the stored objects. YAML aliases can make a small document expand enormously, so the total
 * parsed size is limited.
 */
function parseObjects(text: string, name: string): KubernetesObject[] {
  const objects: KubernetesObject[] = [];
  let lengthLeft = 2 * text.length + DOCUMENT_LENGTH_MAX;
  for (const document of splitDocuments(text)) {
    if (document.length > DOCUMENT_LENGTH_MAX)
      throw damagedBackupError(name, OBJECTS_FILE, 'has an object of more than 16 MiB');
    const found = objectsOf(document, `${name}/${OBJECTS_FILE}`);
    lengthLeft -= JSON.stringify(found).length;
    if (lengthLeft < 0) throw damagedBackupError(name, OBJECTS_FILE, 'has excessive aliasing');
    for (const object of found) objects.push(object);
  }
  return objects;
}

function parseOwners(text: string, name: string): FieldOwners {
  try {
    return { ...(JSON.parse(text) as FieldOwners) };
  } catch {
    throw damagedBackupError(name, OWNERS_FILE, 'is not valid JSON');
  }
}

export interface ListedBackup extends DescribedBackup {
  /** In bytes, including the files that it shares with other backups. */
  readonly size: number;
}

/** All finished backups, the oldest first. This needs no decryption key. */
export async function listBackups(place: BackupLocation): Promise<ListedBackup[]> {
  const listed: ListedBackup[] = [];
  for (const backup of await describeBackups(place, await place.list())) {
    const sizes = [...(await place.sizes(backup.name)).values()];
    listed.push({ ...backup, size: sizes.reduce((sum, size) => sum + size, 0) });
  }
  return listed;
}

/**
 * The name of the latest backup to use for `scope`. For the scope `all`, the caller still has to
 * choose a backup for each namespace with `chooseForNamespaces`.
 */
export async function latestBackupName(
  place: BackupLocation,
  scope: string | undefined,
  options: ReadBackupOptions,
): Promise<string> {
  const { client, isOperated, warn } = options;
  const names = await place.list();
  const isExact = (name: string) =>
    scope === undefined || ['all', scope].includes(backupScopeOf(name));
  const isWider = (name: string) =>
    /^[^.]+\.(release|namespace)\./.test(backupScopeOf(name)) &&
    backupScopeOf(name).split('.')[0] === scope?.split('.')[0];
  // A backup without `cluster` always matches, because the versions that wrote it did not record
  // the kind either.
  const isOfKind = ({ info }: DescribedBackup) =>
    isOperated === undefined ||
    !info?.set ||
    !info.cluster ||
    (info.setKind !== undefined) === isOperated;
  const nowMs = systemClock.now();
  const described = await describeRelatedBackups(place, scope ?? 'all', names);
  const related = inOrderOfTime(
    described.filter((backup) => !isReplacedDataOfCopy(backup)),
    nowMs,
  );
  const near = related.filter(({ name }) => isExact(name) || isWider(name));
  const ofKind = near.filter((backup) => !isExact(backup.name) || isOfKind(backup));
  const candidates = scope === undefined ? ofKind : backupViewsWithScope(ofKind, scope);
  const times = futureWarnings(
    candidates.map(({ name }) => name),
    nowMs,
  );
  for (const warning of times) warn?.(...warning);
  const subject = scope === 'all' ? undefined : (scope ?? candidates.at(-1)?.info?.set);
  const namespace = options.homeNamespace ?? (subject && namespaceIn(subject));
  const here = client ? await readClusterIdentity(client, namespace) : {};
  const narrowed = await narrowCandidates(candidates, here, options);
  const choice = lastBackup(narrowed, { ...options, here, scope });
  refuseSeveralClusters(narrowed, { ...options, here, scope, all: related });
  for (const warning of choice?.warnings ?? []) warn?.(warning);
  if (choice) {
    const chosen = related.find(({ name }) => name === choice.name)!;
    if (scope === 'all') return choice.name;
    const later = names.findLast(
      (name) =>
        backupScopeOf(name) === 'all' && name > candidates.at(-1)!.name && !isInFuture(name, nowMs),
    );
    if (later && scope && !options.prefersOtherCluster)
      warn?.(
        `using ${choice.name}, because the newer backup ${later} does not contain ${scopeText(scope)}`,
      );
    for (const warning of checkHistoryBreaks(chosen, related, { ...options, scope }))
      warn?.(warning);
    const others = [...new Set(related.map(({ name }) => backupScopeOf(name)))].filter(
      (one) => one !== backupScopeOf(choice.name),
    );
    if (scope === undefined && backupScopeOf(choice.name) !== 'all' && others.length > 0) {
      const hint = others.includes('all') ? ' (add --all-namespaces for the whole cluster)' : '';
      const outcome = options.isInspection ? 'are not read' : `are not restored with it${hint}`;
      warn?.(`using ${choice.name}; the backups of ${abbreviatedList(others)} ${outcome}`);
    }
    return choice.name;
  }
  throw await noBackupError(place, { scope, names }, options);
}

async function narrowCandidates(
  candidates: readonly DescribedBackup[],
  here: ClusterIdentity,
  { narrow, prefersOtherCluster }: ReadBackupOptions,
) {
  const origins = candidates.map(({ info }) => clusterOriginOf(info, here));
  // A damaged backup stays a candidate, so that no older one is taken silently.
  if (prefersOtherCluster && origins.includes('other'))
    return candidates.filter(({ info }, index) => !info || origins[index] === 'other');
  const isClear = origins.includes('own') && origins.at(-1) !== 'unknown';
  return narrow && !isClear ? await narrow(candidates) : candidates;
}

async function noBackupError(
  place: BackupLocation,
  { scope, names }: { scope: string | undefined; names: string[] },
  { homeNamespace, isInspection }: ReadBackupOptions,
): Promise<OrdinalError> {
  if (scope === undefined) return missing('there is no backup in this location');
  const message = `there is no backup of ${scopeText(scope)}`;
  const setOf = (backupName: string) => backupName.slice(backupName.indexOf('.'));
  const isNamesake = (other: string) => other !== scope && setOf(other) === setOf(scope);
  for (const name of names
    .filter((candidate) => isNamesake(backupScopeOf(candidate)))
    .toReversed()) {
    const { info } = (await readDescription(place, name).catch(ignoreDamaged)) ?? {};
    if (isReplacedDataOfCopy({ info })) continue;
    const from = namespaceIn(backupScopeOf(name));
    if (isInspection)
      return missing(message, `namespace ${from} has backups of that name; use -n ${from}`);
    const to = homeNamespace ?? namespaceIn(scope);
    if (from === to) return missing(message, '-n names the source, and --new-namespace the target');
    // With only -n, a restore would replace the data of what may be production.
    return missing(
      message,
      `namespace ${from} has backups of that name. To restore them into ${to}, use -n ${from} --new-namespace ${to}; with only -n ${from}, the command acts on the original`,
    );
  }
  return missing(message);
}

function missing(message: string, action = 'see `ordinal backup list SOURCE`'): OrdinalError {
  return new OrdinalError('ORD_BACKUP_MISSING', message, { action });
}
