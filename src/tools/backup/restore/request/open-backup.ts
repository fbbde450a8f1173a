// Opens the backup that a restore, a plan or a verification is about.
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { LINK_SECRETS, readLink } from '../../../../core/api/multicluster/link-secret.ts';
import { secrets } from '../../../../core/api/resources.ts';
import { systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import {
  isReplacedDataOfCopy,
  readDescription,
  type DescribedBackup,
} from '../../format/backup-description.ts';
import {
  isInFuture,
  scopeName,
  backupScopeOf,
  storedVolumes,
  ignoreDamaged,
  namespaceScope,
  namespaceIn,
} from '../../format/backup-format.ts';
import type { DecryptionOptions } from '../../format/encryption.ts';
import { isAbout, subjectOf } from '../../format/left-out-subject.ts';
import { leftOutFor } from '../../format/left-out.ts';
import type { VolumeRecord } from '../../format/volume-record.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { restoreHookWarnings } from '../../objects/restore-hooks.ts';
import {
  CLAIM_SUBJECT,
  isSetName,
  readBackupSubject,
  setKeyOf,
  withOtherSetKind,
  type SetName,
} from '../../objects/set-name.ts';
import { readBackup, type ReadBackup, type ReadBackupOptions } from '../../read/read-backup.ts';
import type { CommandForBackup } from '../../retention/candidates.ts';
import { openLocation, type OpenedLocation } from '../../storage/open-location.ts';
import { listBlockingRestores } from '../../unfinished/read-unfinished.ts';
import type { NamedTarget } from '../plan/restore-request.ts';
import { openClusterBackups } from './open-cluster-backups.ts';

export interface OpenBackupOptions extends Partial<OperationContext>, DecryptionOptions {
  /** A backup location, which selects its latest backup, or the path of one backup in it. */
  readonly from: string;
  /** `sts/web`, for a restore also `ingress/front`, or nothing for all that the backup contains. */
  readonly set?: string | undefined;
  /** As `process.env`: has the address and the credentials of S3. */
  readonly environment?: Environment;
  /** Take the newest backup even if it has failed its verification. */
  readonly allowFailed?: boolean | undefined;
  /** Take the last backup of the whole cluster, even if that of an application is newer. */
  readonly allNamespaces?: boolean | undefined;
  /** The value of a typed `-n`. Without a subject, the backup must be of that namespace. */
  readonly typedNamespace?: string | undefined;
  /** For the error that lists several backups to choose from. */
  readonly commandFor?: CommandForBackup | undefined;
}

export interface OpenBackup {
  readonly place: OpenedLocation['place'];
  readonly backup: ReadBackup;
  readonly set: SetName | undefined;
  /**
   * Splits `backup` into the backups to restore from, because the namespaces of a cluster may come
   * from different backups.
   */
  readonly split?: (backup: ReadBackup) => ReadBackup[];
  /** The namespaces of a cluster for which no backup could be chosen. */
  readonly refusals?: readonly OrdinalError[];
}

export async function openBackup(
  cluster: OpenCluster,
  source: OpenBackupOptions &
    Pick<ReadBackupOptions, 'isRehearsal' | 'onSmaller'> & {
      readonly mayContinue?: boolean;
      /** The copy that is refreshed. No namespace but its own has to be readable. */
      readonly refreshed?: NamedTarget | undefined;
    },
): Promise<OpenBackup> {
  const { refreshed } = source;
  const set = source.set === undefined ? undefined : await readBackupSubject(source.set, cluster);
  const open = await openLocation(
    source.from,
    source.environment ?? {},
    operationContextOf(source),
  );
  if (!set && open.backup === undefined && !source.isRehearsal) {
    const isCluster = source.allNamespaces || (await lastScopeIn(open)) === 'all';
    const narrow = (backups: readonly DescribedBackup[]) => backupsForThisCluster(cluster, backups);
    if (isCluster) {
      refuseOtherNamespace('all', source);
      const parts = await openClusterBackups(open.place, {
        ...source,
        client: cluster.client,
        narrow,
      });
      return { ...parts, set, place: open.place };
    }
  }
  const isOfClaim = set?.kind === CLAIM_SUBJECT;
  const scope = set && (await (isOfClaim ? scopeWithClaim(open, set) : scopeIn(open, set)));
  const namespace = refreshed?.namespace ?? set?.namespace;
  const keepsNames =
    !!refreshed && namespace === set?.namespace && (refreshed.name ?? set?.name) === set?.name;
  const begun = source.mayContinue
    ? await begunBackup(cluster, open, { namespace, scope })
    : undefined;
  if (begun) source.warn?.(`continuing the unfinished restore of ${begun}`);
  const backup = await readBackup(begun ? { ...open, backup: begun } : open, scope, {
    client: cluster.client,
    homeNamespace: refreshed?.namespace,
    prefersOtherCluster: keepsNames,
    identityFiles: source.identityFiles,
    warn: source.warn,
    allowFailed: source.allowFailed,
    isRehearsal: source.isRehearsal,
    isInspection: source.isRehearsal,
    commandFor: source.commandFor,
    onSmaller: source.onSmaller,
    isOperated: isOfClaim
      ? undefined
      : set && (!isSetName(set) || scope !== scopeName(setKeyOf(set))),
    narrow: (backups) => backupsForThisCluster(cluster, backups),
  });
  refuseOtherNamespace(backupScopeOf(backup.name), source);
  const objects = set ? subjectObjects(backup.objects, set) : backup.objects;
  for (const warning of restoreHookWarnings(objects)) source.warn?.(...warning);
  return { backup, set, place: open.place };
}

/** `-n` alone selects nothing, so the command would act outside the namespace that was typed. */
function refuseOtherNamespace(scope: string, options: OpenBackupOptions): void {
  const { set, allNamespaces, typedNamespace: typed } = options;
  if (typed === undefined || set !== undefined || allNamespaces) return;
  if (scope !== 'all' && namespaceIn(scope) === typed) return;
  const content = scope === 'all' ? 'the whole cluster' : `namespace ${namespaceIn(scope)}`;
  const message = `-n ${typed} does not select a namespace by itself, and the backup is of ${content}`;
  const action =
    scope === 'all'
      ? `add namespace/${typed} or an application such as sts/web, or --all-namespaces for the whole cluster`
      : `omit -n to use that backup, or add what you want of namespace ${typed}, such as sts/web`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
}

async function lastScopeIn({ place }: OpenedLocation): Promise<string> {
  const names = await place.list();
  for (const name of names
    .filter((candidate) => !isInFuture(candidate, systemClock.now()))
    .toReversed()) {
    const { info } = (await readDescription(place, name).catch(ignoreDamaged)) ?? {};
    if (!isReplacedDataOfCopy({ info })) return backupScopeOf(name);
  }
  return backupScopeOf(names.at(-1) ?? '');
}

/**
 * Returns the backup that an unfinished restore of this subject was using, even if a newer backup
 * exists by now.
 */
async function begunBackup(
  { client }: OpenCluster,
  { place, backup }: OpenedLocation,
  wanted: { namespace: string | undefined; scope: string | undefined },
): Promise<string | undefined> {
  if (backup !== undefined) return undefined;
  const names = await place.list();
  const scope = wanted.scope ?? (await lastScopeIn({ place }));
  const restores = await listBlockingRestores(client, wanted.namespace ?? namespaceIn(scope));
  for (const { backup: name, claimNames } of restores) {
    if (!names.includes(name)) continue;
    if (backupScopeOf(name) === scope) return name;
    // The backup of a cluster, a namespace or a release counts too, if the unfinished restore
    // includes a PVC of this subject.
    const { info } = (await readDescription(place, name).catch(ignoreDamaged)) ?? {};
    const isWider = backupScopeOf(name) === 'all' || info?.covers?.includes(scope);
    const isBegun = ({ claim, scopes }: VolumeRecord) =>
      scopes.includes(scope) && claimNames.includes(claim.split('/')[1] ?? '');
    if (isWider && info?.volumes?.some(isBegun)) return name;
  }
  return undefined;
}

/**
 * The scope of the last backup that has the PVC. The usual rules then choose among the backups of
 * that scope.
 */
async function scopeWithClaim({ place, backup }: OpenedLocation, { namespace, name }: SetName) {
  if (backup !== undefined)
    return backupScopeOf(backup) === 'all' ? namespaceScope(namespace) : backupScopeOf(backup);
  const isNear = (backupName: string) =>
    backupScopeOf(backupName) === 'all' || backupScopeOf(backupName).startsWith(`${namespace}.`);
  for (const backupName of (await place.list()).filter(isNear).toReversed()) {
    const description = await readDescription(place, backupName).catch(ignoreDamaged);
    const volumes = description && !description.info.previous ? storedVolumes(description) : [];
    if (!volumes.some((volume) => volume.namespace === namespace && volume.claim === name))
      continue;
    if (backupScopeOf(backupName) !== 'all') return backupScopeOf(backupName);
    const record = description?.info.volumes?.find(({ claim }) => claim === `${namespace}/${name}`);
    return record?.scopes[0] ?? namespaceScope(namespace);
  }
  const action = 'check the name and -n; see `ordinal backup list SOURCE`';
  throw new OrdinalError(
    'ORD_BACKUP_MISSING',
    `no backup has the data of PVC ${namespace}/${name}`,
    { action },
  );
}

/**
 * Returns the scope whose backups contain the set. A set named `shop` or `shop-rack1` may be in the
 * backup of an operator's custom resource `shop`.
 */
async function scopeIn({ place, backup }: OpenedLocation, set: SetName): Promise<string> {
  const own = scopeName(setKeyOf(set));
  if (backup !== undefined || !isSetName(set)) return own;
  const scopes = (await place.list()).map(backupScopeOf);
  const isOfOwner = (scope: string) => {
    const [namespace, kind = '', name] = scope.split('.');
    if (['deployment', 'release', 'namespace'].includes(kind)) return false;
    return namespace === set.namespace && !!name && `${set.name}-`.startsWith(`${name}-`);
  };
  return scopes.includes(own) ? own : (scopes.findLast(isOfOwner) ?? own);
}

/**
 * Selects this cluster's backups of a set that spans several clusters, which may share a backup
 * location. Rebuilt clusters have new UIDs, so their backups are told apart by the cluster names in
 * the links.
 */
async function backupsForThisCluster(
  cluster: OpenCluster,
  backups: readonly DescribedBackup[],
): Promise<readonly DescribedBackup[]> {
  const latest = backups.at(-1);
  if (!latest?.info?.divided?.[0]) return backups;
  const ofSet = backups.filter(({ name }) => backupScopeOf(name) === backupScopeOf(latest.name));
  const latestOf = new Map<string, string>();
  for (const { name, info } of ofSet) {
    const part = info?.divided?.[0];
    if (part) latestOf.set(part.cluster, name);
  }
  if (latestOf.size <= 1) return backups;
  const ownName = await linkNameOf(cluster);
  if (ownName && latestOf.has(ownName)) {
    return ofSet.filter(({ info }) => !info || info.divided?.[0]?.cluster === ownName);
  }
  const message = 'the source has backups of a set from several clusters, each with other members';
  const choices = [...latestOf].map(([context, name]) => `${name} of ${context}`).join(', ');
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: `name one of them: ${choices}` });
}

/**
 * This cluster's name among the linked clusters; undefined without links, or if they are hidden.
 */
async function linkNameOf({ client }: OpenCluster): Promise<string | undefined> {
  const list = await client.resource(secrets).list(LINK_SECRETS).catch(ignoring(isForbidden));
  return list?.items.flatMap((secret) => readLink(secret) ?? [])[0]?.ownName;
}

/** A partial backup is never restored silently. */
export function warnOfLeftOut(
  backup: ReadBackup,
  set: SetName | undefined,
  { warn }: OperationContext,
) {
  const { name, info, objects } = backup;
  const scope =
    set && (set.kind === CLAIM_SUBJECT ? namespaceScope(set.namespace) : scopeName(setKeyOf(set)));
  for (const { what, reason } of scope ? leftOutFor(info, scope) : (info.leftOut ?? [])) {
    warn(`the backup ${name} is partial; it lacks ${what}: ${reason}`);
  }
  const restored = set ? subjectObjects(objects, storedSubject(backup, set)) : objects;
  for (const note of info.notes ?? []) {
    const { namespace, part } = subjectOf(note);
    if (set && namespace && !info.set && namespace !== set.namespace) continue;
    const isOfRestored = () => restored.some((object) => isAbout(note, 'volumes', object));
    if (part === 'volumes' ? isOfRestored() : part) warn(`${note.what}: ${note.reason}`);
  }
}

/**
 * The subject with the kind that it has in the backup. A StatefulSet may have become an OrdinalSet
 * since, or the reverse.
 */
export function storedSubject({ objects }: ReadBackup, subject: SetName): SetName {
  const other = withOtherSetKind(subject);
  return other && subjectObjects(objects, other).length > 0 ? other : subject;
}
