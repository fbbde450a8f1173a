// Decides which objects go into a backup, and what it has to report about the others.
import { namedPodTemplatesOf, podSpecsOf } from '../../../../core/api/core/pod/pod-specs.ts';
import { groupKindOf, isClaim, isVolume } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isDividedSet, type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { MEMBERS_MAX } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { DividedSet, LeftOutItem } from '../../format/backup-format.ts';
import { partOf, missingObjects } from '../../format/partial.ts';
import { isClaimOfActiveMember, namedClaims } from '../../objects/claim-users.ts';
import { homeNamespaceOf } from '../../objects/home-namespace.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { isRehearsalPolicy } from '../../objects/plan/isolation-policy.ts';
import {
  readSetNeighbours,
  readEverything,
  readNamespace,
  readReleaseObjects,
  type ReadObjects,
} from '../../objects/read-objects.ts';
import { readRollouts } from '../../objects/rollouts.ts';
import { CLAIM_SUBJECT, isSetName, otherKindHint, type SetName } from '../../objects/set-name.ts';
import { isMemberClaim } from '../../objects/set-objects.ts';
import { sharedVolumesOf, volumeText } from '../../objects/shared-volumes.ts';
import { finishedJobNotes, isFinishedJob } from '../../objects/stored-jobs.ts';
import { isBackedUp, isUserCreated } from '../../objects/stored-objects.ts';
import { matchesAnyNamespace } from '../../plan/namespace-patterns.ts';

/** Annotations that `ordinal move` writes on the sets at both ends. */
const MOVE = 'ordinal.dev/move';
const MOVER = 'ordinal.dev/mover';
const STANDS_FOR = 'ordinal.dev/stands-for';

export interface BackupObjects extends ReadObjects {
  readonly divided: readonly DividedSet[];
  /** The excluded namespaces that exist. */
  readonly excluded: readonly string[];
}

/**
 * Selects the objects to back up. Throws OrdinalError `ORD_BACKUP_WHAT` or `ORD_BACKUP_MOVED` if
 * the named set is not in this cluster.
 */
export async function backupObjects(
  cluster: OpenCluster,
  named: SetName | undefined,
  patterns: readonly string[] = [],
): Promise<BackupObjects> {
  if (named?.kind === CLAIM_SUBJECT) {
    const action = 'name its workload or its namespace, as in deploy/web or namespace/shop';
    throw new OrdinalError('ORD_BACKUP_WHAT', 'a PVC cannot be backed up by itself', { action });
  }
  const read = await readFor(cluster, named);
  const { included, excluded, rehearsals } = selectNamespaces(read.objects, named, patterns);
  const oversized = included
    .filter(isSet)
    .filter(({ spec }) => (spec?.replicas ?? 1) > MEMBERS_MAX);
  const isUnfit = (object: KubernetesObject) =>
    oversized.some((set) => set === object || isClaimOf(set, object));
  const candidates = storable(included.filter((object) => !isUnfit(object)));
  const select = (objects: KubernetesObject[]) =>
    named ? subjectObjects(objects, named) : objects;
  const allSets = select(candidates).filter(isSet);
  const workloads = select(candidates).filter((one) => isSet(one) || isMovable(one));
  const moved = workloads.flatMap((set) => {
    const obstacle = moveObstacle(set);
    return obstacle ? { set, ...obstacle } : [];
  });
  if (named && named.kind !== 'Namespace' && moved[0]) {
    const { set, reason, action } = moved[0];
    const message = `cannot back up ${titleOf(set)}: ${reason}`;
    throw new OrdinalError('ORD_BACKUP_MOVED', message, { action });
  }
  const tooLarge = oversizedLeftOut(oversized, named);
  const isMoved = (object: KubernetesObject) =>
    moved.some(({ set }) => set === object || usesClaim(set, object));
  const sets = allSets.filter((set) => !isMoved(set));
  const rollouts = await readRollouts(cluster.client, sets);
  const objects = select([...candidates, ...rollouts.objects]).filter((object) => !isMoved(object));
  if (named && objects.length === 0) {
    const where = named.kind === 'Namespace' ? '' : ` in namespace ${named.namespace}`;
    const message = `there is no ${named.kind} ${named.name}${where}`;
    const list =
      named.kind === 'Helm release'
        ? quotedCommand('helm', 'list', '-A')
        : quotedCommand('kubectl', 'get', named.kind.toLowerCase(), '-A');
    const action = (await otherKindHint(cluster.client, named)) ?? `see ${list}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  const movedSets = moved.map(({ set, reason, action }) =>
    missingObjects.set(set, `${reason} (${action})`),
  );
  const divided = sets.filter((set) => set.kind === 'OrdinalSet' && isDividedSet(set));
  return {
    objects,
    excluded,
    leftOut: [...read.leftOut, ...movedSets, ...tooLarge, ...rollouts.leftOut],
    notes: [
      ...read.notes,
      ...rehearsals.map(rehearsalNote),
      ...rollouts.notes,
      ...finishedJobNotes(select([...objects, ...included.filter(isFinishedJob)])),
      ...divided.map(dividedNote),
      ...included.flatMap(volumeNote),
      ...objects.flatMap(sharedVolumeNote),
    ],
    divided: divided.flatMap((set) => {
      const { cluster: own, division } = set.status ?? {};
      return own && division ? { set: keyOf(set), cluster: own, home: division.home } : [];
    }),
  };
}

/** A cluster's backup skips isolated copies, because deleting one would hold the whole backup. */
function selectNamespaces(
  objects: readonly KubernetesObject[],
  named: SetName | undefined,
  patterns: readonly string[],
) {
  const all = [...new Set(objects.map(homeNamespaceOf))];
  const excluded = all.filter((namespace) => matchesAnyNamespace(patterns, namespace));
  const rehearsals = named ? [] : objects.filter(isRehearsalPolicy).map(namespaceOf);
  const skipped = new Set([...excluded, ...rehearsals]);
  const included = objects.filter((object) => !skipped.has(homeNamespaceOf(object)));
  return { included, excluded, rehearsals };
}

const rehearsalNote = (namespace: string): LeftOutItem => ({
  what: `namespace ${namespace}`,
  reason:
    'it is an isolated copy, so the backup of the cluster skips it until its isolation is lifted',
});

/** Throws OrdinalError `ORD_BACKUP_WHAT` if the user has named such a set. */
function oversizedLeftOut(sets: readonly AnySet[], named: SetName | undefined): LeftOutItem[] {
  return sets.flatMap((set) => {
    const reason = `it has ${set.spec?.replicas} replicas, and at most ${MEMBERS_MAX} are supported`;
    if (named?.kind === set.kind && named.name === nameOf(set))
      throw new OrdinalError('ORD_BACKUP_WHAT', `cannot back up ${titleOf(set)}: ${reason}`, {
        action: 'scale it down',
      });
    const isOther = named && (isSetName(named) || named.kind === 'Deployment');
    return isOther ? [] : missingObjects.set(set, reason);
  });
}

async function readFor(cluster: OpenCluster, named: SetName | undefined): Promise<ReadObjects> {
  const { client } = cluster;
  if (!named) return await readEverything(cluster);
  if (named.kind === 'Helm release') return await readReleaseObjects(client, named);
  const isNamespace = named.kind === 'Namespace' && !named.custom;
  return await (isNamespace ? readNamespace(client, named.name) : readSetNeighbours(client, named));
}

/**
 * Returns the objects to store. A Terminating PVC that a workload still uses is included, because
 * it may have been deleted by mistake and still holds the data. The backup is then partial.
 */
function storable(objects: readonly KubernetesObject[]): KubernetesObject[] {
  const isNamespace = (object: KubernetesObject) => groupKindOf(object) === '/Namespace';
  const dropped = new Set(
    objects.filter((object) => isNamespace(object) && !isBackedUp(object)).map(nameOf),
  );
  const near = objects.filter((object) => !dropped.has(namespaceOf(object)));
  const kept = near.filter(isBackedUp);
  const sets = kept.filter(isSet);
  const isMounted = (claim: KubernetesObject) =>
    kept
      .filter((object) => namespaceOf(object) === namespaceOf(claim))
      .flatMap(namedPodTemplatesOf)
      .some(([, template]) => namedClaims(template).has(nameOf(claim)));
  const isStillUsed = (object: KubernetesObject) =>
    isTerminating(object) &&
    isClaim(object) &&
    isUserCreated(object) &&
    (isMounted(object) || sets.some((set) => isClaimOfActiveMember(object, set)));
  return near.filter((object) => isBackedUp(object) || isStillUsed(object));
}

const isClaimOf = (set: AnySet, object: KubernetesObject) =>
  isClaim(object) && namespaceOf(object) === namespaceOf(set) && isMemberClaim(object, set);

const isMovable = (object: KubernetesObject) =>
  ['apps/Deployment', 'batch/CronJob'].includes(groupKindOf(object));

function usesClaim(workload: KubernetesObject, object: KubernetesObject): boolean {
  if (isSet(workload)) return isClaimOf(workload, object);
  const isNear = isClaim(object) && namespaceOf(object) === namespaceOf(workload);
  return (
    isNear && namedPodTemplatesOf(workload).some(([, one]) => namedClaims(one).has(nameOf(object)))
  );
}

export function moveObstacle(
  set: KubernetesObject,
): { reason: string; action: string } | undefined {
  const { annotations = {} } = set.metadata;
  if (MOVE in annotations || MOVER in annotations) {
    return {
      reason: 'it is being moved, so some of its data may be in the other cluster',
      action: 'finish the move with `ordinal move`, or undo it with --back',
    };
  }
  if (!(STANDS_FOR in annotations)) return undefined;
  return {
    reason: 'a move has left it behind; its members and their current data are in another cluster',
    action: `back it up there; if this copy is in use again, remove its annotation ${STANDS_FOR}`,
  };
}

const dividedNote = (set: AnySet): LeftOutItem => ({
  what: titleOf(set),
  reason: `${nameOf(set)} has members in other clusters, whose data needs a backup in each of them`,
});

function volumeNote(object: KubernetesObject): LeftOutItem[] {
  if (!isVolume(object)) return [];
  const { spec, status } = object;
  const note = (reason: string) => [{ what: titleOf(object), reason }];
  if (status?.phase === 'Bound' && isBackedUp(object)) {
    return note('it was created by hand; a restore writes the data of its PVC to another volume');
  }
  const isRetained =
    status?.phase === 'Released' && spec?.persistentVolumeReclaimPolicy === 'Retain';
  return isRetained ? note('its data is not in the backup, because it has no PVC') : [];
}

function sharedVolumeNote(workload: KubernetesObject): LeftOutItem[] {
  const volumes = podSpecsOf(workload)
    .flatMap(sharedVolumesOf)
    .filter(({ hostPath }) => !/^(Socket|CharDevice)$/.test(hostPath?.type ?? ''));
  if (volumes.length === 0) return [];
  const names = [...new Set(volumes.map(volumeText))].join(' and its ');
  const reason = `the backup does not store its ${names}; only the data of PVCs is stored`;
  return [partOf('volumes', workload, reason)];
}
