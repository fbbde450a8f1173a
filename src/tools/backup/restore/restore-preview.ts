// `ordinal restore --dry-run`: what a restore would do with each object. It changes nothing.
import type { PersistentVolumeClaim, StorageClass } from '../../../core/api/generated/types.ts';
import { groupKindOf, isClaim } from '../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isNotFoundOrForbidden,
  isNotFound,
  StatusError,
} from '../../../core/api/meta/status-error.ts';
import { storageClasses } from '../../../core/api/resources.ts';
import { findMatchingVolume } from '../../../core/api/storage/match-volume.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { KindFinder, type ServedKind } from '../../../core/client/kind-finder.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../core/volume-copy/operation-context.ts';
import { listVolumes } from '../../../core/volume-guard/guard.ts';
import { CLAIM_SUBJECT } from '../objects/set-name.ts';
import { withExistingClasses, bindingOf } from './claims/restore-class.ts';
import { findEarlierCopy } from './copies/earlier-copy.ts';
import { conflictsOf } from './creation/restore-objects.ts';
import { warnOfEmptyWorkloads } from './in-place/empty-workloads.ts';
import { subPathsOf } from './in-place/foreign-entries.ts';
import { checkFreeSpace, oversizeWarningOf } from './in-place/foresee-space.ts';
import { planInPlace } from './in-place/in-place-plan.ts';
import { previousData } from './in-place/previous-data.ts';
import { checkReplacement } from './in-place/replace-data.ts';
import { refuseOtherBackup } from './in-place/restore-in-place.ts';
import { missingMembers, planMember } from './in-place/restore-member.ts';
import type { RestoredMember } from './in-place/restored-members.ts';
import { keysText, warnOfOutdatedPods } from './in-place/secrets/restore-passwords.ts';
import { planAfterRollout } from './in-place/unsafe-stops.ts';
import { objectsToCreate } from './isolated/isolate-copy.ts';
import { collectionOf } from './objects/create-objects.ts';
import { userAdditionsPatch, differsFromLiveObject } from './objects/existing-objects.ts';
import { dependsOnMissing } from './objects/object-needs.ts';
import type { ObjectToRestore } from './objects/restore-selection.ts';
import { resolveSubject } from './one-object/named-object.ts';
import { planObject } from './one-object/restore-object.ts';
import { prepareForOperators } from './operators/for-operators.ts';
import { isForCopy, type RestoreDecision } from './plan/decide-restore.ts';
import { changedKeys, type RestoredPasswords } from './plan/plan-passwords.ts';
import type { DecidedRestore } from './request/restore-command.ts';
import type { RestoreOptions } from './request/restore-options.ts';
import { setOfMember } from './request/set-of-member.ts';
import { planRestore } from './restore.ts';

export interface PreviewedObject {
  readonly object: KubernetesObject;
  readonly action: 'create' | 'keep' | 'extend' | 'overwrite' | 'skip' | 'refuse' | 'conflict';
  readonly isClusterScoped: boolean;
  readonly remark: string;
}

export interface RestorePreview {
  readonly backup: string;
  /** Absent for one object. */
  readonly decision?: RestoreDecision;
  readonly objects: readonly PreviewedObject[];
}

type Verdict = Pick<PreviewedObject, 'action' | 'remark'>;

/**
 * A preview ignores `asked.confirm`. The questions of the restore go to `confirm`, if it is given.
 */
export async function previewRestore(
  cluster: OpenCluster,
  asked: RestoreOptions,
  confirm?: RestoreOptions['confirm'],
): Promise<RestorePreview> {
  const named = await resolveSubject(cluster, asked);
  if ('options' in named) return await previewApplication(cluster, { ...named.options, confirm });
  const { wanted, existing } = await planObject(cluster.client, named.stored, asked);
  const { object, caveat = '' } = wanted;
  const verdict: Verdict = existing
    ? { action: 'keep', remark: `it ${existing.state}` }
    : { action: 'create', remark: caveat };
  const isClusterScoped = namespaceOf(object) === '';
  return { backup: named.stored.backup.name, objects: [{ object, isClusterScoped, ...verdict }] };
}

async function previewApplication(
  cluster: OpenCluster,
  asked: RestoreOptions,
): Promise<RestorePreview> {
  const work = operationContextOf(asked);
  const { prepared } = await planRestore(cluster, asked, { isDryRun: true });
  const { backup, decision } = prepared;
  const {
    extent,
    to: { subject: set },
  } = decision;
  const previewOf = (objects: PreviewedObject[]) => ({ backup: backup.name, decision, objects });
  if (set && extent.of === 'member') {
    const { ordinal } = extent;
    const member = { backup, decision, set: setOfMember(backup, set, ordinal), ordinal };
    const { members } = await planAfterRollout((own) => planMember(cluster, member, own), work);
    await checkInPlace(cluster, { ...prepared, subject: member.set, members, missing: [] }, work);
    await warnOfEmptyWorkloads(cluster.client, { backup, members }, work);
    return previewOf(members.flatMap(replacedClaims));
  }
  if (set && extent.of === 'all-data') {
    const { members, missing, passwords } = await planAfterRollout(
      (own) => planInPlace(cluster, { backup, subject: set, decision }, own),
      work,
    );
    await checkInPlace(cluster, { ...prepared, subject: set, members, missing, passwords }, work);
    await warnOfEmptyWorkloads(cluster.client, { backup, members, missing }, work);
    const remark = 'with its other missing objects';
    const created = missing.map(
      (object) => ({ object, action: 'create', isClusterScoped: false, remark }) as const,
    );
    if (set.kind !== CLAIM_SUBJECT)
      for (const text of members.flatMap(subPathTexts)) work.warn(text);
    const changed = passwords.filter((one) => changedKeys(one).length > 0);
    for (const one of changed)
      await warnOfOutdatedPods(cluster.client, { ...one, keys: changedKeys(one), members }, work);
    return previewOf([
      ...members.flatMap(replacedClaims),
      ...changed.map(changedSecret),
      ...created,
    ]);
  }
  const objects: PreviewedObject[] = [];
  for (const part of prepared.parts)
    objects.push(...(await previewMissing(cluster, { ...prepared, backup: part })));
  return previewOf(objects);
}

/** Throws each refusal that the restore meets between its plan and its first change. */
async function checkInPlace(
  cluster: OpenCluster,
  replaced: Omit<Parameters<typeof previousData>[1], 'sets'>,
  work: OperationContext,
): Promise<void> {
  const { backup, members, options } = replaced;
  if (members.length === 0) return;
  refuseOtherBackup(members, { backup, options });
  const sets = [...new Set(members.flatMap(({ set }) => set ?? []))];
  await previousData(cluster, { ...replaced, sets }, work);
  const { suspend, ignorePlacement } = options;
  await checkReplacement(cluster, { backup, members, suspend, ignorePlacement }, work);
  await checkFreeSpace(cluster, { backup, members }, work);
}

async function previewMissing(
  cluster: OpenCluster,
  restore: DecidedRestore,
): Promise<PreviewedObject[]> {
  const { backup, decision, options } = restore;
  const work = operationContextOf(options);
  const all = await withExistingClasses(
    cluster.client,
    prepareForOperators(await objectsToCreate(cluster.client, backup, decision)),
    work,
  );
  const conflicts = await conflictsOf(cluster, all, backup.name);
  const isCopy = isForCopy(decision);
  const earlier = await findEarlierCopy(cluster.client, { ...restore, wanted: all });
  for (const live of earlier?.abandoned ?? [])
    conflicts.set(
      earlier!.claims.find((object) => keyOf(object) === keyOf(live))!,
      live,
    );
  if (earlier && conflicts.size > 0) work.warn(earlier.advice);
  const { claims } = await missingMembers(cluster, { backup, wanted: isCopy ? [] : all });
  for (const claim of conflicts.keys()) if (claims.has(keyOf(claim))) conflicts.delete(claim);
  const kinds = new KindFinder(cluster.client);
  const newClasses = await newClassesOf(cluster, all);
  const planned: PreviewedObject[] = [];
  for (const wanted of all) {
    work.signal.throwIfAborted();
    const { object, volume } = wanted;
    const excess =
      volume &&
      isClaim(object) &&
      oversizeWarningOf(backup, object, `${volume.namespace}/${volume.claim}`);
    if (excess) work.warn(excess);
    const kind = await kinds.find(object).catch(() => undefined);
    const verdict: Verdict = conflicts.has(object)
      ? { action: 'conflict', remark: 'it exists, so the whole restore would be refused' }
      : await verdictOn(cluster, { ...wanted, newClasses }, kind);
    const isClusterScoped = kind ? !kind.namespaced : namespaceOf(object) === '';
    planned.push({ object, isClusterScoped, ...verdict });
  }
  const namespaces = await newNamespaces(cluster, planned);
  return [...namespaces, ...withHeldBack(planned)];
}

async function newClassesOf({ client }: OpenCluster, all: readonly ObjectToRestore[]) {
  const stored = all
    .filter(
      ({ object, skipped }) => !skipped && groupKindOf(object) === 'storage.k8s.io/StorageClass',
    )
    .map(({ object }) => object as StorageClass);
  if (stored.length === 0) return [];
  const live = await client.resource(storageClasses).list().catch(ignoring(isNotFoundOrForbidden));
  return stored.filter(
    (storageClass) => !live?.items.some((other) => nameOf(other) === nameOf(storageClass)),
  );
}

async function verdictOn(
  { client }: OpenCluster,
  {
    object,
    volume,
    earlier,
    skipped,
    obstacle,
    caveat,
    newClasses = [],
  }: ObjectToRestore & { newClasses?: StorageClass[] },
  kind: ServedKind | undefined,
): Promise<Verdict> {
  if (skipped) return { action: 'skip', remark: skipped.reason };
  if (obstacle && !isClaim(object)) return { action: 'refuse', remark: obstacle };
  if (!kind) return { action: 'create', remark: 'the cluster does not serve this kind yet' };
  try {
    const path = `${collectionOf(object, kind)}/${encodeURIComponent(nameOf(object))}`;
    const reply = await client.transport.request({ method: 'GET', path });
    const live = reply as unknown as KubernetesObject;
    if (userAdditionsPatch(live, object))
      return { action: 'extend', remark: 'missing fields are added' };
    return {
      action: 'keep',
      remark: differsFromLiveObject(live, object) ? 'it differs from the backup' : '',
    };
  } catch (error) {
    if (error instanceof OrdinalError && error.code === 'ORD_RESTORE') {
      return { action: 'refuse', remark: error.message };
    }
    if (!(error instanceof StatusError)) throw error;
    if (obstacle) return { action: 'refuse', remark: obstacle };
    if (!isNotFound(error)) {
      return { action: 'create', remark: `unless it exists: ${errorMessage(error)}` };
    }
    if (earlier) return { action: 'create', remark: 'with its rollout in progress' };
    if (!volume || !isClaim(object)) return { action: 'create', remark: caveat ?? '' };
    return await verdictOnData(client, object, newClasses).catch((refusal: unknown) => {
      if (!(refusal instanceof OrdinalError) || refusal.code !== 'ORD_RESTORE') throw refusal;
      return { action: 'refuse', remark: refusal.message };
    });
  }
}

/**
 * Predicts where a PVC's data would be restored. A dry run cannot tell whether a volume is empty,
 * because that takes a bound volume and a pod.
 */
async function verdictOnData(
  client: Client,
  claim: PersistentVolumeClaim,
  newClasses: readonly StorageClass[],
): Promise<Verdict> {
  const { spec } = await bindingOf(client, claim, { ...operationContextOf({}), newClasses });
  const { storageClassName: name, volumeName } = spec;
  if (volumeName)
    return {
      action: 'create',
      remark: `on its own PersistentVolume ${volumeName}, which is filled only if it is empty`,
    };
  const storage = name === undefined ? 'the default storage class' : `storage class "${name}"`;
  const volumes = (name !== undefined && (await listVolumes(client))) || [];
  // The new PVC gets another UID, so it does not match the Released volume of the old one.
  const metadata = { ...claim.metadata, uid: 'new' };
  const existing = findMatchingVolume({ claim: { ...claim, metadata, spec }, volumes });
  const doubt = existing
    ? `; it may bind to PersistentVolume ${nameOf(existing)}, which must be empty`
    : '';
  return { action: 'create', remark: `with its data, in ${storage}${doubt}` };
}

function withHeldBack(planned: readonly PreviewedObject[]): PreviewedObject[] {
  const all = planned.map(({ object }) => object);
  const refused = planned.filter(({ action }) => action === 'refuse').map(({ object }) => object);
  return planned.map((preview) => {
    const missing = refused.find((other) => dependsOnMissing(preview.object, other, all));
    if (!missing || preview.action !== 'create') return preview;
    return {
      ...preview,
      action: 'refuse',
      remark: `it must not start without ${titleOf(missing)}`,
    };
  });
}

/**
 * Returns the namespaces that the restore would create although the backup has no Namespace object
 * for them.
 */
async function newNamespaces(cluster: OpenCluster, planned: readonly PreviewedObject[]) {
  const objects = planned.map(({ object }) => object);
  const known = objects.filter((object) => groupKindOf(object) === '/Namespace').map(nameOf);
  const used = planned.filter((object) => object.action === 'create' && !object.isClusterScoped);
  const kind = { root: '/api/v1', name: 'namespaces', namespaced: false };
  const added: PreviewedObject[] = [];
  for (const name of new Set(used.map(({ object }) => namespaceOf(object)))) {
    if (known.includes(name)) continue;
    const object = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
    const verdict = await verdictOn(cluster, { object }, kind);
    if (verdict.action === 'create') added.push({ object, isClusterScoped: true, ...verdict });
  }
  return added;
}

function subPathTexts({ volumes, workloads }: RestoredMember): string[] {
  return volumes
    .filter(({ stored }) => subPathsOf(nameOf(stored), workloads).length > 0)
    .map(
      ({ stored }) =>
        `PVC ${keyOf(stored)} is mounted only through subPath, so the restore refuses if its volume has other entries; a dry run cannot look at them`,
    );
}

const changedSecret = (passwords: RestoredPasswords): PreviewedObject => ({
  object: passwords.live,
  action: 'overwrite',
  isClusterScoped: false,
  remark: `the backup replaces its ${keysText(changedKeys(passwords))}; an undo returns the present values`,
});

function replacedClaims({ member, volumes }: RestoredMember): PreviewedObject[] {
  return volumes.map(({ stored, loss, state }) => ({
    object: stored,
    action: 'overwrite',
    isClusterScoped: false,
    remark: `${member.name} is stopped for the restore${loss ? ', and gets a new volume' : ''}${state === 'terminating' ? '; the PVC is being deleted, so its volume is retained unless you pass --discard-previous' : ''}`,
  }));
}
