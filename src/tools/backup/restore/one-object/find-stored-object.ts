// Finds the newest usable backup of this cluster that has one object. No description lists the
// objects, so the backups are read in turn.
import { groupKindOf } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  controllerOf,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { DescribedBackup } from '../../format/backup-description.ts';
import { backupScopeOf, namespaceScope } from '../../format/backup-format.ts';
import { clusterOriginOf, readClusterIdentity } from '../../format/cluster-id.ts';
import { inOrderOfTime } from '../../format/future-backups.ts';
import { isCutShort } from '../../format/partial.ts';
import { backupViewForScope } from '../../format/scope-view.ts';
import { mayBelongToWorkload } from '../../objects/read-objects.ts';
import { ordinalInName } from '../../objects/set-objects.ts';
import { readBackup, type ReadBackup } from '../../read/read-backup.ts';
import { cutShortText, failedVerificationText } from '../../retention/last-backup.ts';
import { describeRelatedBackups } from '../../retention/read-history.ts';
import { refuseSeveralClusters } from '../../retention/several-clusters.ts';
import type { OpenedLocation } from '../../storage/open-location.ts';
import { namespaceArguments } from '../creation/missing-objects.ts';
import { liveObjectReader } from '../objects/live-object.ts';
import type { RestoreOptions } from '../request/restore-options.ts';

interface Search {
  /** It has only a kind and a name. */
  readonly wanted: KubernetesObject;
  readonly location: OpenedLocation;
}

export async function findStoredObject(
  cluster: OpenCluster,
  search: Search,
  options: RestoreOptions,
): Promise<{ backup: ReadBackup; object: KubernetesObject }> {
  const { wanted, location } = search;
  const { place, backup: named } = location;
  const { identityFiles, signal } = options;
  const scope = scopeOf(wanted);
  const candidates: Candidate[] = named
    ? [{ name: named }]
    : await candidatesFor(cluster, search, options);
  const unusable: { name: string; reason: string }[] = [];
  let ownerOfPod: KubernetesObject | undefined;
  for (const { name, reason, caveat } of candidates) {
    signal?.throwIfAborted();
    const reading = {
      identityFiles,
      areBreaksReported: true,
      ...(named && { warn: options.warn }),
    };
    const backup = await readBackup({ place, backup: name }, scope, reading);
    const object = backup.objects.find(
      (other) => groupKindOf(other) === groupKindOf(wanted) && keyOf(other) === keyOf(wanted),
    );
    ownerOfPod ??= backup.objects.find((other) => isMemberOf(wanted, other));
    if (!object) continue;
    if (reason) {
      unusable.push({ name, reason });
      continue;
    }
    for (const newer of unusable) options.warn?.(`${newer.reason}; using the older backup ${name}`);
    if (caveat) options.warn?.(caveat);
    return { backup, object };
  }
  if (unusable[0]) {
    const message = `no backup that has ${titleOf(wanted)} is usable: ${unusable[0].reason}`;
    const action = `to take the object from it anyway, add /${unusable[0].name} to the source`;
    throw new OrdinalError('ORD_BACKUP_FAILED', message, { action });
  }
  const live = await liveObjectReader(cluster.client)(wanted).catch(ignoring(isForbidden));
  const owner =
    (live && controllerOf(live)) ?? (ownerOfPod && { ...ownerOfPod, name: nameOf(ownerOfPod) });
  throw owner ? controlledError(wanted, owner) : notStoredError(wanted, named);
}

const scopeOf = (wanted: KubernetesObject) =>
  namespaceOf(wanted) === '' ? 'all' : namespaceScope(namespaceOf(wanted));

const isMemberOf = (pod: KubernetesObject, set: KubernetesObject) =>
  groupKindOf(pod) === '/Pod' &&
  isSet(set) &&
  namespaceOf(set) === namespaceOf(pod) &&
  ordinalInName(nameOf(pod), nameOf(set)) !== undefined;

interface Candidate {
  readonly name: string;
  /** Why it is not used unless it is named. */
  readonly reason?: string | undefined;
  /** What to say if it is used. */
  readonly caveat?: string | undefined;
}

/** The newest comes first. As in any restore, a cluster without backups counts as a rebuilt one. */
async function candidatesFor(
  { client }: OpenCluster,
  { wanted, location: { place } }: Search,
  options: RestoreOptions,
): Promise<Candidate[]> {
  const scope = scopeOf(wanted);
  const here = await readClusterIdentity(client, namespaceOf(wanted) || undefined);
  const described = await describeRelatedBackups(place, scope, await place.list());
  const all = inOrderOfTime(described, systemClock.now()).filter(({ info }) => !info?.previous);
  const hasOwn = all.some(({ info }) => clusterOriginOf(info, here) === 'own');
  const isOfOther = ({ info }: DescribedBackup) => clusterOriginOf(info, here) === 'other';
  const possible = all.filter(
    (backup) => mayContain(backup, wanted) && !(hasOwn && isOfOther(backup)),
  );
  refuseSeveralClusters(possible, { ...options, here, all, scope: undefined });
  for (const { name } of possible.filter(({ info }) => !info))
    options.warn?.(`the backup ${name} is not searched, because its description cannot be read`);
  return possible
    .filter(({ info }) => info)
    .toReversed()
    .map((backup) => {
      const view = backupViewForScope(backup, scope);
      const failure = options.allowFailed ? undefined : failedVerificationText(view);
      return {
        name: backup.name,
        reason: isCutShort(view.info) ? cutShortText(view) : failure,
        caveat: isOfOther(backup)
          ? `${backup.name} is from another cluster; this location has no backup of this one`
          : undefined,
      };
    });
}

/** Saves reading a backup, and asking for its key. */
function mayContain({ name, info }: DescribedBackup, wanted: KubernetesObject): boolean {
  const scope = scopeOf(wanted);
  if (backupScopeOf(name) === 'all')
    return scope === 'all' || (info?.contains?.includes(scope) ?? true);
  const isOfSet = backupScopeOf(name).split('.').length === 2;
  return scope !== 'all' && (!isOfSet || mayBelongToWorkload(wanted));
}

export function controlledError(
  object: KubernetesObject,
  owner: { readonly kind: string; readonly name: string },
): OrdinalError {
  const message = `nothing was created, because ${titleOf(object)} is controlled by ${owner.kind} ${owner.name}`;
  const word = `${owner.kind.toLowerCase()}/${owner.name}`;
  const action = `check that its controller runs, with ${quotedCommand('kubectl', 'get', word, ...namespaceArguments(object))}; if that owner is missing, restore ${word} instead`;
  return new OrdinalError('ORD_RESTORE_OWNED', message, { action });
}

function notStoredError(wanted: KubernetesObject, named: string | undefined): OrdinalError {
  const message = named
    ? `the backup ${named} does not have ${titleOf(wanted)}`
    : `no backup of this cluster has ${titleOf(wanted)}`;
  const action =
    'check the name and -n. The backup of a set has only the objects that belong to it, and no backup has those that a controller recreates; see `ordinal backup list SOURCE`';
  return new OrdinalError('ORD_BACKUP_MISSING', message, { action });
}
