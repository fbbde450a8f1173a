// Reads what the decision about a restore needs from the backup, its location and the cluster.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { isClaim } from '../../../core/api/meta/group-kind.ts';
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../core/api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import {
  namespaceScope,
  scopeName,
  backupScopeOf,
  type ClusterIdentity,
} from '../format/backup-format.ts';
import { readClusterIdentity, clusterOriginOf, recordedIdentity } from '../format/cluster-id.ts';
import { subjectObjects } from '../objects/named-objects.ts';
import { setKeyOf } from '../objects/set-name.ts';
import type { ReadBackup } from '../read/read-backup.ts';
import { describeRelatedBackups } from '../retention/read-history.ts';
import { listBlockingRestores } from '../unfinished/read-unfinished.ts';
import { isOnlyOperatedMember } from './in-place/operated-sets.ts';
import { selectObjects } from './objects/restore-selection.ts';
import { originalsOf } from './plan/copy-record.ts';
import type { ClaimPair, RestoreFacts } from './plan/decide-restore.ts';
import type { RestoreRequest } from './plan/restore-request.ts';
import { storedSubject, type OpenBackup } from './request/open-backup.ts';
import { setOfMember } from './request/set-of-member.ts';

export async function readFacts(
  client: Client,
  request: RestoreRequest,
  opened: OpenBackup,
): Promise<RestoreFacts> {
  const { extent, target } = request;
  const { backup, set: subject } = opened;
  const namespace = subject?.namespace ?? onlyNamespaceOf(backup);
  const here = await readClusterIdentity(client, target?.namespace ?? namespace);
  const isOtherCluster = clusterOriginOf(backup.info, here) === 'other';
  const isReplacing = extent.of !== 'missing';
  const live = [
    ...(isReplacing ? await listClaims(client, target?.namespace ?? namespace) : []),
    ...(target && !isOtherCluster ? await listClaims(client, namespace) : []),
  ];
  const claims = pairClaims(request, opened, { live, isOtherCluster });
  return {
    source: { cluster: recordedIdentity(backup.info), namespace, subject },
    here,
    claims,
    isReplacedData: backup.info.previous !== undefined,
    isTargetBackedUp:
      isReplacing &&
      !!target &&
      isOtherCluster &&
      (await isBackedUp(request, opened, { claims, here })),
    isUnfinished: isReplacing && (await isUnfinished(client, backup, claims)),
    isOnlyMember:
      !!subject &&
      extent.of === 'member' &&
      (await isOnlyOperatedMember(
        client,
        setOfMember(backup, subject, extent.ordinal),
        extent.ordinal,
      )),
  };
}

function onlyNamespaceOf({ objects }: ReadBackup): string | undefined {
  const namespaces = [...new Set(objects.map(namespaceOf))].filter((namespace) => namespace !== '');
  return namespaces.length === 1 ? namespaces[0] : undefined;
}

/** A refresh needs no permissions in the namespace of the original. */
async function listClaims(client: Client, namespace: string | undefined) {
  if (namespace === undefined) return [];
  const listing = listAll(client.resource(persistentVolumeClaims), { namespace });
  return (await listing.catch(ignoring(isForbidden)))?.items ?? [];
}

function pairClaims(
  { extent, target }: RestoreRequest,
  { backup, set: named }: OpenBackup,
  { live, isOtherCluster }: { live: readonly PersistentVolumeClaim[]; isOtherCluster: boolean },
): ClaimPair[] {
  const set = named && extent.of !== 'missing' ? storedSubject(backup, named) : named;
  const recordOn = (claim: KubernetesObject) =>
    originalsOf(live.find((other) => keyOf(other) === keyOf(claim)));
  const pair = (stored: KubernetesObject, restored: KubernetesObject): ClaimPair => ({
    source: { namespace: namespaceOf(stored), name: nameOf(stored) },
    target: { namespace: namespaceOf(restored), name: nameOf(restored) },
    inBackup: originalsOf(stored),
    onSource: isOtherCluster ? [] : recordOn(stored),
    onTarget: recordOn(restored),
  });
  const stored = set ? subjectObjects(backup.objects, set) : backup.objects;
  if (!target) return stored.filter(isClaim).map((claim) => pair(claim, claim));
  // A PVC that is restored by itself is the only stored object.
  return selectObjects(backup, { set, newName: target.name, newNamespace: target.namespace })
    .filter(({ object }) => isClaim(object))
    .map(({ object, original = stored[0]! }) => pair(original, object));
}

async function isBackedUp(
  { target }: RestoreRequest,
  { place, set }: OpenBackup,
  { claims, here }: { claims: readonly ClaimPair[]; here: ClusterIdentity },
): Promise<boolean> {
  const namespace = claims[0]?.target.namespace;
  if (!set || namespace === undefined) return false;
  const keys = new Set(claims.map((pair) => `${namespace}/${pair.target.name}`));
  const own = scopeName(setKeyOf({ ...set, namespace, name: target?.name ?? set.name }));
  const scopes = [own, namespaceScope(namespace), 'all'];
  const related = await describeRelatedBackups(place, own, await place.list());
  return related.some(({ name, info }) => {
    if (!info || info.previous || clusterOriginOf(info, here) === 'other') return false;
    // The backups of earlier versions do not list their volumes.
    return (
      info.volumes?.some(({ claim }) => keys.has(claim)) ?? scopes.includes(backupScopeOf(name))
    );
  });
}

async function isUnfinished(client: Client, backup: ReadBackup, claims: readonly ClaimPair[]) {
  const namespace = claims[0]?.target.namespace;
  if (namespace === undefined) return false;
  return (await listBlockingRestores(client, namespace)).some(
    (restore) =>
      restore.backup === backup.name &&
      claims.some(({ target }) => restore.claimNames.includes(target.name)),
  );
}
