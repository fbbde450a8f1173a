// Makes again what a backup has and the cluster has not. Claims come first,
// with their data; what would use them is made when they are whole.
import type { PersistentVolumeClaim } from '../api/generated/types.ts';
import { namespaces, persistentVolumeClaims } from '../api/resources.ts';
import { keyOf, nameOf, namespaceOf, type KubernetesObject } from '../api/meta/object.ts';
import { isAlreadyExists, isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { OrdinalError } from '../base/errors.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import type { Environment } from '../client/connection/proxy.ts';
import { workOf, type Work } from '../volume-copy/work.ts';
import { scopeName, type VolumeFiles } from './backup-format.ts';
import { byNamespace } from './claim-users.ts';
import { groupKindOf } from './kept-objects.ts';
import { objectMaker } from './make-objects.ts';
import { openPlace } from './open-place.ts';
import { isRestoredWith, namedObjects, ownerOfSets, renameOperated } from './operated-objects.ts';
import { readBackup, type ReadBackup } from './read-backup.ts';
import { inNamespace, renameSet } from './renamed-objects.ts';
import { RESTORED_FROM, restoreClaims } from './restore-claims.ts';
import { restoreMember } from './restore-member.ts';
import { restoreSteps } from './restore-order.ts';
import { readSetName, setKeyOf, type SetName } from './set-name.ts';
import { isSet } from './set-objects.ts';

export interface RestoreOptions extends Partial<Work> {
  /** Where backups are, for the last one, or one of them. */
  readonly from: string;
  /** `sts/web`, or nothing for all that the backup has. */
  readonly set?: string | undefined;
  readonly newName?: string | undefined;
  readonly newNamespace?: string | undefined;
  /** Only the data of this member, in place. */
  readonly ordinal?: number | undefined;
  /** Fill volumes on any node, for a cluster that cannot meet the members' own constraints. */
  readonly ignorePlacement?: boolean | undefined;
  /** As `process.env`: has the address and the credentials of S3. */
  readonly environment?: Environment;
}

export interface RestoreResult {
  /** Name of the backup. */
  readonly backup: string;
  /** Of whom only the data were restored, in place. */
  readonly member?: string;
  /** How many objects were made. */
  readonly made: number;
  /** How many were there already, and are as they were. */
  readonly kept: number;
}

/** An object to make, and its data. */
interface Wanted {
  readonly object: KubernetesObject;
  readonly volume: VolumeFiles | undefined;
  /** False: its operator creates it. */
  readonly isCreated: boolean;
}

/** Throws OrdinalError. The same call again goes on where it ended. */
export async function restore(
  cluster: OpenCluster,
  options: RestoreOptions,
): Promise<RestoreResult> {
  const { from: source, set: words, environment = {} } = options;
  const work = workOf(options);
  const { signal } = work;
  const set = words === undefined ? undefined : await readSetName(words, cluster);
  const scope = set && scopeName(setKeyOf(set));
  const { ordinal } = options;
  if (ordinal !== undefined) refuseBeside(set, options);
  const backup = await readBackup(await openPlace(source, environment), scope);
  if (set && ordinal !== undefined) {
    const member = await restoreMember(cluster, backup, { set, ordinal, ...work });
    return { backup: backup.name, member, made: 0, kept: 0 };
  }
  const all = chosen(backup, set, options);
  const wanted = all.filter(({ isCreated }) => isCreated);
  await refuseExisting(cluster, wanted, backup.name);
  const objects = wanted.map(({ object }) => object);
  const { before, claims, after } = restoreSteps(objects);
  signal.throwIfAborted(); // nothing was made yet
  const maker = objectMaker(cluster.client);
  await makeNamespaces(cluster, objects);
  await maker.make(before);
  const volumes = new Map(
    wanted.flatMap(({ object, volume }) =>
      volume ? [[object as PersistentVolumeClaim, volume]] : [],
    ),
  );
  await maker.make(claims.filter((claim) => !volumes.has(claim as PersistentVolumeClaim)));
  const ignorePlacement = options.ignorePlacement === true;
  const common = { objects: all.map(({ object }) => object), backup, volumes, ignorePlacement };
  for (const own of byNamespace([...volumes.keys()])) {
    const made = await restoreClaims(cluster, { ...common, claims: own }, work);
    maker.counts.made += made;
    maker.counts.kept += own.length - made;
  }
  signal.throwIfAborted();
  await maker.make(after);
  await maker.giveOwners();
  return { backup: backup.name, ...maker.counts };
}

/** A member is one of a set that is there. */
function refuseBeside(
  set: SetName | undefined,
  { newName, newNamespace }: Pick<RestoreOptions, 'newName' | 'newNamespace'>,
): void {
  if (set && !set.custom && newName === undefined && newNamespace === undefined) return;
  const message = '--ordinal is for a member of a set that runs, in place';
  const action = 'name the set and no other place: ordinal restore SOURCE sts/web --ordinal 1';
  throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action });
}

function chosen(
  backup: ReadBackup,
  set: SetName | undefined,
  { newName, newNamespace }: RestoreOptions,
): Wanted[] {
  const volumeOf = (object: KubernetesObject) =>
    groupKindOf(object) === '/PersistentVolumeClaim'
      ? backup.volumes.find(({ namespace, claim }) => `${namespace}/${claim}` === keyOf(object))
      : undefined;
  const originals = set ? namedObjects(backup.objects, set) : backup.objects;
  if (originals.length === 0) {
    const what = set ? `${set.kind} ${set.name} of namespace ${set.namespace}` : 'anything';
    throw new OrdinalError('ORD_BACKUP_WHAT', `the backup ${backup.name} has not ${what}`);
  }
  let kept = [...originals];
  if (newNamespace !== undefined) {
    kept = kept.filter((object) => namespaceOf(object) !== '');
    refuseSeveral(new Set(kept.map(namespaceOf)), '--new-namespace', 'namespaces');
  }
  const volumes = kept.map(volumeOf);
  let objects = newNamespace === undefined ? kept : inNamespace(kept, newNamespace);
  // A backup of one such object needs no name to be told from the rest.
  const owner = set?.custom
    ? objects[0]
    : !set && backup.info.set
      ? ownerOfSets(objects)
      : undefined;
  const isWanted = objects.map((object) => !owner || isRestoredWith(owner, object));
  if (newName !== undefined && owner) objects = renameOperated(objects, { owner, name: newName });
  else if (newName !== undefined) {
    const sets = objects.filter(isSet);
    refuseSeveral(new Set(sets), '--new-name', 'StatefulSets');
    const [only] = sets;
    if (only) objects = renameSet(objects, { set: only, name: newName });
  }
  return objects.map((object, index) => {
    return { object, volume: volumes[index], isCreated: isWanted[index] === true };
  });
}

function refuseSeveral(found: ReadonlySet<unknown>, option: string, what: string): void {
  if (found.size <= 1) return;
  const action = 'name the StatefulSet that you want: ordinal restore SOURCE sts/web';
  throw new OrdinalError(
    'ORD_RESTORE_NAME',
    `${option} is for one, and there are ${found.size} ${what}`,
    {
      action,
    },
  );
}

/** Data are never written over. Those that this backup has brought already are whole. */
async function refuseExisting(
  { client }: OpenCluster,
  wanted: readonly Wanted[],
  from: string,
): Promise<void> {
  const there: string[] = [];
  for (const { object, volume } of wanted) {
    if (!volume) continue;
    const name = { namespace: namespaceOf(object), name: nameOf(object) };
    const claim = await client.resource(persistentVolumeClaims).get(name).catch(ignoreMissing);
    const other = claim?.metadata.annotations?.[RESTORED_FROM];
    if (!claim || other === from) continue;
    there.push(`${keyOf(object)}${other === undefined ? '' : ` (of ${other})`}`);
  }
  if (there.length === 0) return;
  const message = `claims are there already: ${there.join(', ')}`;
  const action =
    'restore one member in place with --ordinal, or all beside them with --new-name or --new-namespace';
  throw new OrdinalError('ORD_RESTORE_EXISTS', message, { action });
}

async function makeNamespaces(
  { client }: OpenCluster,
  objects: readonly KubernetesObject[],
): Promise<void> {
  const known = objects.filter((object) => groupKindOf(object) === '/Namespace').map(nameOf);
  for (const name of new Set(objects.map(namespaceOf))) {
    if (name === '' || known.includes(name)) continue;
    const object = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
    await client
      .resource(namespaces)
      .create(object)
      .catch((error: unknown) => {
        // Who may not make one may still use it.
        if (!isAlreadyExists(error) && !isForbidden(error)) throw error;
      });
  }
}

function ignoreMissing(error: unknown): undefined {
  if (!isNotFound(error)) throw error;
}
