// Which objects of a backup a restore creates, and under which names. Pure.
import { isClaim, isVolume } from '../../../../core/api/meta/group-kind.ts';
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { AWAITS_RESTORE, type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { assert } from '../../../../core/base/pure/assert.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { MemberBlueprint } from '../../../../core/volume-copy/plan/member.ts';
import type { StoredVolumeFiles } from '../../format/backup-format.ts';
import { claimUsers } from '../../objects/claim-users.ts';
import { isHelmRecord } from '../../objects/helm-release.ts';
import type { MemberRevisions } from '../../objects/member-revisions.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import {
  isRestoredWithOwner,
  objectWithDependents,
  ownerOfSets,
  renameOperated,
} from '../../objects/operated-objects.ts';
import { inNamespace, renameSet } from '../../objects/renamed-objects.ts';
import { setVersionsToRestore, type SetVersions } from '../../objects/rollouts.ts';
import {
  CLAIM_SUBJECT,
  isSetName,
  kindHint,
  withOtherSetKind,
  type SetName,
} from '../../objects/set-name.ts';
import { isRevision } from '../../objects/set-objects.ts';
import { suspendedJob } from '../../objects/stored-jobs.ts';
import { isRecreatedByController } from '../../objects/stored-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { machineSpecificObjects } from './machine-objects.ts';

export interface RestoreSelection {
  readonly set: SetName | undefined;
  readonly newName?: string | undefined;
  readonly newNamespace?: string | undefined;
}

export interface ObjectToRestore {
  /** The object to create, under its new name. */
  readonly object: KubernetesObject;
  /** The object as the backup has it. */
  readonly original?: KubernetesObject;
  readonly volume?: StoredVolumeFiles | undefined;
  /** For a PVC that is restored by itself: the pod that used it. */
  readonly member?: MemberBlueprint | undefined;
  /** A set with each older template of its rollout. The first is from before the rollout. */
  readonly earlier?: readonly AnySet[] | undefined;
  readonly memberRevisions?: MemberRevisions | undefined;
  /** Present if the restore deliberately skips the object. */
  readonly skipped?: SkipReason | undefined;
  /** Why the object cannot be restored, unless it exists already. */
  readonly obstacle?: string | undefined;
  /** What the user has to know if the object is created. */
  readonly caveat?: string | undefined;
  /** Its full names of the original's Services were changed to the copy's. */
  readonly hasOwnAddresses?: true;
  /** In an isolated copy, how the object would reach the original without the isolation. */
  readonly reach?: readonly string[];
}

export interface SkipReason {
  readonly by: 'operator' | 'home' | 'new-volume' | 'helm' | 'action' | 'machine' | 'isolation';
  readonly reason: string;
}

const OF_MACHINE: SkipReason = {
  by: 'machine',
  reason: 'it belongs to a node, pod or disk of the original cluster',
};

/** Throws OrdinalError `ORD_BACKUP_WHAT` or `ORD_RESTORE_NAME`. */
export function selectObjects(backup: ReadBackup, choice: RestoreSelection): ObjectToRestore[] {
  const { set, newNamespace } = choice;
  const found = set ? subjectObjects(backup.objects, set) : backup.objects;
  if (found.length === 0) {
    const what = set ? `no ${set.kind} ${set.name} of namespace ${set.namespace}` : 'no objects';
    const other = set && withOtherSetKind(set);
    const hint =
      other && objectWithDependents(backup.objects, other).length > 0
        ? { action: kindHint(other) }
        : {};
    throw new OrdinalError('ORD_BACKUP_WHAT', `the backup ${backup.name} contains ${what}`, hint);
  }
  if (set?.kind === CLAIM_SUBJECT) return [singleClaim(backup, found[0]!, choice)];
  // Objects that a controller recreates are dropped here too, because backups from earlier versions
  // include the PVCs of generic ephemeral volumes.
  let originals = found.filter((object) => !isRevision(object) && !isRecreatedByController(object));
  if (newNamespace !== undefined) {
    originals = originals.filter((object) => namespaceOf(object) !== '');
    refuseSeveral(new Set(originals.map(namespaceOf)).size, '--new-namespace', 'namespaces');
  }
  if (choice.newName !== undefined && !canBeRenamed(backup, set)) {
    const message = "--new-name works only for a set, an operator's object or one PVC";
    throw new OrdinalError('ORD_RESTORE_NAME', message, {
      action: 'use --new-namespace, or name a PVC as pvc/NAME',
    });
  }
  const ownerAt = ownerIndex(originals, { set, backup });
  const owner = originals[ownerAt];
  const versions = originals.map((object): SetVersions =>
    isSet(object) ? setVersionsToRestore(object, found) : { wanted: object },
  );
  const rename = (objects: KubernetesObject[]) => renamed(objects, ownerAt, choice);
  const objects = rename(versions.map(({ wanted }) => wanted));
  const depth = Math.max(0, ...versions.flatMap((version) => version.earlier?.length ?? []));
  const earlier = Array.from({ length: depth }, (_, at) =>
    rename(versions.map((version) => version.earlier?.[at] ?? version.wanted)),
  );
  const data = dataOf(backup);
  const ofMachines = machineSpecificObjects(backup.objects);
  const wanted = originals.map((original, index) => ({
    original,
    object: awaitingOtherClusters(objects[index]!),
    ...suspendedJob(objects[index]!),
    volume: isClaim(original) ? data.get(keyOf(original)) : undefined,
    earlier: versions[index]?.earlier?.map((_, at) => earlier[at]![index] as AnySet),
    memberRevisions: versions[index]?.memberRevisions,
    skipped: ofMachines.has(original)
      ? OF_MACHINE
      : (skippedCopy(original, objects[index]!) ?? skippedOf(original, { backup, owner, data })),
    obstacle: obstacleOf(original, backup),
  }));
  assertSelectionKeepsData(originals, wanted);
  return wanted;
}

/**
 * Selects one PVC. A copy under another name gets no labels, annotations or owners, because the
 * tools that manage the original would prune it.
 */
function singleClaim(
  backup: ReadBackup,
  original: KubernetesObject,
  choice: RestoreSelection,
): ObjectToRestore {
  const volume = dataOf(backup).get(keyOf(original));
  if (!volume) {
    throw new OrdinalError(
      'ORD_BACKUP_WHAT',
      `the backup ${backup.name} has no data of PVC ${keyOf(original)}`,
    );
  }
  const { newName: name = nameOf(original), newNamespace: namespace = namespaceOf(original) } =
    choice;
  const isRenamed = `${namespace}/${name}` !== keyOf(original);
  const object = isRenamed ? { ...original, metadata: { namespace, name } } : original;
  const [user] = claimUsers([original], { objects: backup.objects, pods: [] });
  return { object, volume, member: user?.member, obstacle: obstacleOf(original, backup) };
}

/**
 * Asserts the invariants that prevent data loss. A selection that violates one of them is not
 * restored.
 */
export function assertSelectionKeepsData(
  originals: readonly KubernetesObject[],
  wanted: readonly ObjectToRestore[],
): void {
  const filled = new Set<string>();
  for (const [index, { object, volume }] of wanted.entries()) {
    if (!volume) continue;
    const source = `${volume.namespace}/${volume.claim}`;
    const isOwnData = isClaim(object) && keyOf(originals[index]!) === source;
    assert(isOwnData, `the data of PVC ${source} goes into the copy of that PVC`);
    assert(!filled.has(keyOf(object)), `PVC ${keyOf(object)} gets the data of one volume only`);
    filled.add(keyOf(object));
  }
  for (const { object, skipped } of wanted) {
    if (skipped || !isVolume(object)) continue;
    const claim = keyOf({ metadata: { ...object.spec?.claimRef } });
    assert(!filled.has(claim), `nothing is written to the original volume of PVC ${claim}`);
  }
}

/**
 * The index of the operator's object in `objects`, or -1 if there is none. In the backup of one
 * such object, it is found even if the user has not named it.
 */
function ownerIndex(
  objects: readonly KubernetesObject[],
  { set, backup }: { set: SetName | undefined; backup: ReadBackup },
): number {
  if (set) return set.custom ? 0 : -1;
  const { set: key, covers } = backup.info;
  const owner = key === undefined || covers ? undefined : ownerOfSets(objects);
  return owner ? objects.indexOf(owner) : -1;
}

const canBeRenamed = ({ info }: ReadBackup, set: SetName | undefined) =>
  set ? isSetName(set) || !!set.custom : !info.covers;

/**
 * Skips Helm's release record in a copy to another namespace. With the original's record, `helm
 * upgrade` of the copy would change or delete the original.
 */
function skippedCopy(original: KubernetesObject, copy: KubernetesObject): SkipReason | undefined {
  if (!isHelmRecord(original) || namespaceOf(original) === namespaceOf(copy)) return undefined;
  const reason = 'it describes the original; `helm upgrade --install` takes the copy over';
  return { by: 'helm', reason };
}

function renamed(
  originals: KubernetesObject[],
  ownerAt: number,
  { newName: name, newNamespace }: RestoreSelection,
): KubernetesObject[] {
  const objects = newNamespace === undefined ? originals : inNamespace(originals, newNamespace);
  if (name === undefined) return objects;
  const owner = objects[ownerAt];
  if (owner) return renameOperated(objects, { owner, name });
  const sets = objects.filter(isSet);
  refuseSeveral(sets.length, '--new-name', 'sets');
  return sets[0] ? renameSet(objects, { set: sets[0], name }) : objects;
}

function refuseSeveral(count: number, option: string, what: string): void {
  if (count <= 1) return;
  const message = `${option} cannot be used for a backup with ${count} ${what}`;
  const action = `name the set that you want: ${quotedCommand('ordinal', 'restore', 'SOURCE', 'sts/web')}`;
  throw new OrdinalError('ORD_RESTORE_NAME', message, { action });
}

function dataOf({ volumes, info }: ReadBackup): Map<string, StoredVolumeFiles> {
  const data = new Map(volumes.map((volume) => [`${volume.namespace}/${volume.claim}`, volume]));
  for (const key of info.claimsWithoutData ?? []) data.delete(key);
  return data;
}

/**
 * Marks a multi-cluster set as awaiting its restore. Otherwise its home cluster would start the
 * members in the other clusters on empty volumes.
 */
function awaitingOtherClusters(object: KubernetesObject): KubernetesObject {
  if (!isSet(object) || !object.spec?.clusters) return object;
  const annotations = { ...object.metadata.annotations, [AWAITS_RESTORE]: 'true' };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

interface SelectionContext {
  readonly backup: ReadBackup;
  readonly owner: KubernetesObject | undefined;
  readonly data: ReadonlyMap<string, StoredVolumeFiles>;
}

function skippedOf(
  object: KubernetesObject,
  { backup, owner, data }: SelectionContext,
): SkipReason | undefined {
  if (owner && !isRestoredWithOwner(owner, object)) {
    return { by: 'operator', reason: 'its operator creates it' };
  }
  const part = backup.info.divided?.find(({ set }) => set === keyOf(object));
  if (object.kind === 'OrdinalSet' && part && part.cluster !== part.home) {
    const reason = `its home creates it; restore the backup of cluster ${part.home} there`;
    return { by: 'home', reason };
  }
  // If a PVC's data is restored, its old PersistentVolume is skipped. That storage may have
  // survived and still be in use, so nothing is written to it.
  const claim = isVolume(object) ? keyOf({ metadata: { ...object.spec?.claimRef } }) : '';
  if (!data.has(claim)) return undefined;
  return { by: 'new-volume', reason: `the data of PVC ${claim} is restored into another volume` };
}

function obstacleOf(object: KubernetesObject, { info }: ReadBackup): string | undefined {
  // A backup is untrusted input: its checksums detect damage, but do not prove who has written it.
  const namespace = info.set?.split('/')[0];
  if (namespace !== undefined && namespaceOf(object) !== namespace) {
    return `the backup of the set ${info.set} must not contain objects outside its namespace`;
  }
  if (!isClaim(object) || !info.claimsWithoutData?.includes(keyOf(object))) return undefined;
  return 'its data is not in this backup; use an earlier one, or create the PVC yourself and run the restore again';
}
