// Writes the data of all PVCs of a backup, each in the best way that its volume allows.
import { podTemplateOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { isClaim } from '../../../core/api/meta/group-kind.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
  uidOf,
} from '../../../core/api/meta/object.ts';
import { StatusError } from '../../../core/api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { mapInLanes } from '../../../core/base/all-or-first-error.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { Turns } from '../../../core/base/turns.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { listPods } from '../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { isUnexamined } from '../../../core/volume-guard/plan/reason.ts';
import type { LeftOutItem } from '../format/backup-format.ts';
import { excludedPaths } from '../format/exclusions.ts';
import { missingData } from '../format/partial.ts';
import { NAMESPACES_AT_ONCE } from '../format/volume-data.ts';
import { byNamespace, claimUsers, podsUsing } from '../objects/claim-users.ts';
import { claimWorkloads } from '../objects/claim-workloads.ts';
import { isUnexpectedObjectError } from '../objects/stored-objects.ts';
import { isExcluded } from '../plan/excluded-claims.ts';
import { backupBeingWritten } from '../plan/unfinished-restore.ts';
import { isFullTarget } from '../storage/full-target.ts';
import { listBlockingRestores } from '../unfinished/read-unfinished.ts';
import { hookOf } from './hooks/plan-hooks.ts';
import { copyInLanes } from './in-lanes.ts';
import { latePrimaries } from './late-primaries.ts';
import { primariesLast, replicaClaimsIn, replicatesFrom } from './plan/primaries-last.ts';
import { backUpFromSnapshots, type NamespaceBackup } from './snapshots/backup-snapshots.ts';
import { snapshotClasses } from './snapshots/snapshot-classes.ts';
import {
  DriverFailed,
  snapshotError,
  SnapshotFailed,
  type OnFailure,
} from './snapshots/snapshots.ts';
import { backUpWithoutSnapshots } from './stopped/backup-stopped.ts';
import { copyWhileInUse } from './stopped/copy-directly.ts';
import { claimsWithDowntime, type DowntimeOptions } from './stopped/copy-or-stop.ts';
import { claimsOfSameApplications } from './stopped/plan-copies.ts';
import { CannotRestart, MemberLeftOut } from './stopped/stop-errors.ts';
import { stopSplitDatabases } from './stopped/stop-split-databases.ts';
import { discardVolumes } from './writing/write-volumes.ts';

/** Failures of one volume. Any other failure, such as a full target, ends the backup. */
const VOLUME_ERRORS = [
  'ORD_SNAPSHOT',
  'ORD_HELPER_POD',
  'ORD_VOLUME_DATA',
  'ORD_TIMEOUT',
  'ORD_BACKUP_HOOK',
  'ORD_BACKUP_STOP',
  'ORD_RESTIC',
];

export interface ClaimsBackup
  extends
    Pick<
      NamespaceBackup,
      'objects' | 'output' | 'mayOmit' | 'hooks' | 'databases' | 'continuesAfterFailure' | 'outages'
    >,
    DowntimeOptions {}

/** Returns an item for each PVC, by `namespace/name`, whose data is not in the backup. */
export async function backUpClaims(
  cluster: OpenCluster,
  wanted: ClaimsBackup,
  work: OperationContext,
): Promise<Map<string, LeftOutItem>> {
  const { objects, output, withoutSnapshots, continuesAfterFailure } = wanted;
  const missing = new Map<string, LeftOutItem>();
  const leaveOut = (claim: PersistentVolumeClaim, cause: keyof typeof missingData, why: string) =>
    missing.set(keyOf(claim), missingData[cause](keyOf(claim), why));
  const onCutShort: NamespaceBackup['onCutShort'] = (claims, reason) => {
    for (const claim of claims) leaveOut(claim, 'skipped', reason);
  };
  const readable: PersistentVolumeClaim[] = [];
  const retryable = new Set<PersistentVolumeClaim>();
  const onFailure: OnFailure = (claims, error) => {
    work.signal.throwIfAborted();
    if (!continuesAfterFailure || !concernsVolume(error)) throw error;
    const action = error instanceof OrdinalError && error.action ? ` (${error.action})` : '';
    for (const claim of claims) leaveOut(claim, 'failed', errorMessage(error) + action);
    // The snapshots of other namespaces may have taken the room that this one needed.
    const wasCrowded = error instanceof DriverFailed && byNamespace(readable).length > 1;
    if (wasCrowded || !isPermanent(error)) for (const claim of claims) retryable.add(claim);
  };
  const mayHaveClaims = (object: KubernetesObject) => isClaim(object) || !!podTemplateOf(object);
  for (const near of byNamespace(objects.filter(mayHaveClaims))) {
    const awaited = await claimsAwaitingRestore(cluster, near).catch((error: unknown) =>
      onFailure(near.filter(isClaim), error),
    );
    for (const claim of awaited ?? []) onFailure([claim], beingRestored(claim));
  }
  for (const claim of objects.filter(isClaim).filter((object) => !missing.has(keyOf(object)))) {
    const phase = claim.status?.phase;
    if (isExcluded(claim)) continue;
    if (phase === 'Lost') leaveOut(claim, 'unusable', 'its PersistentVolume no longer exists');
    else if (phase !== 'Bound') continue;
    else if (isTerminating(claim)) leaveOut(claim, 'unusable', BEING_DELETED);
    else if (backupBeingWritten([], [claim]) || isUnexamined(claim))
      onFailure([claim], beingRestored(claim));
    else if (hasValidExclusions(claim, onFailure)) readable.push(claim);
  }
  // Starts the idle work now, so that it does not lengthen the time for which a member is stopped.
  if (withoutSnapshots) output.idleWork?.start();
  const replicas = replicaClaimsIn(objects);
  const turns = { copies: new Turns(), freezes: new Turns() };
  const backup = { ...wanted, replicas, turns, onFailure, onCutShort };
  const namespaces = primariesLast(byNamespace(readable), (claims) => claims, replicas);
  const copy = (claims: NamespaceBackup['claims'], own: OperationContext) =>
    copyNamespace(cluster, { ...backup, claims }, own);
  await copyInLanes({ namespaces, replicas, copy }, work);
  // One at a time, because a copy may have failed for lack of room beside the others.
  for (const claims of namespaces) {
    const users = claimUsers(claims, { objects, pods: [] });
    const failed = claimsOfSameApplications([...retryable], users);
    // A replica must not be newer than its primary, whose copy is not given up for it.
    const copied = readable.filter((one) => !missing.has(keyOf(one)) && !failed.includes(one));
    const again = failed.filter((claim) => !replicatesFrom([claim], copied, replicas));
    if (again.length === 0) continue;
    for (const key of again.map(keyOf)) {
      if (missing.has(key)) work.warn(`trying PVC ${key} again: ${missing.get(key)?.reason}`);
      missing.delete(key);
    }
    await Promise.all(output.cleanups ?? []);
    await discardVolumes(output, again);
    await copyClaims(cluster, { ...backup, claims: again }, work);
  }
  await dropUnconfirmed(cluster, { claims: readable, output, onFailure });
  return missing;
}

/** `work` is also interrupted when the copy of another namespace ends the backup. */
async function copyNamespace(
  cluster: OpenCluster,
  backup: NamespaceBackup & DowntimeOptions,
  work: OperationContext,
): Promise<void> {
  // This bounds the snapshots and helper pods that exist at once.
  await Promise.all(backup.output.cleanups ?? []);
  work.signal.throwIfAborted();
  const onFailure: OnFailure = (claims, error) => {
    work.signal.throwIfAborted();
    backup.onFailure(claims, error);
  };
  await copyClaims(cluster, { ...backup, onFailure }, work);
}

/** Copies some PVCs of one namespace. */
async function copyClaims(
  cluster: OpenCluster,
  backup: NamespaceBackup & DowntimeOptions,
  work: OperationContext,
): Promise<void> {
  const { claims, output, onFailure } = backup;
  try {
    const late = await latePrimaries(cluster, backup);
    if (late.length === 0) return await backUpNamespace(cluster, backup, work);
    const early = claims.filter((claim) => !late.includes(claim));
    await copyClaims(cluster, { ...backup, claims: early }, work);
    await Promise.all(output.cleanups ?? []);
    await copyClaims(cluster, { ...backup, claims: late }, work);
  } catch (error) {
    onFailure(claims, error);
    await discardVolumes(output, claims);
  }
}

/**
 * Removes a volume from the backup if its PVC was replaced meanwhile, or if the storage cannot
 * confirm that it has the data.
 */
async function dropUnconfirmed(
  { client }: OpenCluster,
  { claims, output, onFailure }: Pick<NamespaceBackup, 'claims' | 'output' | 'onFailure'>,
): Promise<void> {
  const stored = byNamespace(claims.filter((claim) => output.measures.has(keyOf(claim))));
  await mapInLanes(stored, NAMESPACES_AT_ONCE, async (near) => {
    const namespace = namespaceOf(near[0]!);
    const listing = listAll(client.resource(persistentVolumeClaims), { namespace });
    for (const claim of near) {
      try {
        const { items } = await listing;
        // Snapshots and helper pods find a PVC by name. If the PVC was recreated meanwhile, they
        // may have read the wrong volume.
        if (
          items.some((other) => nameOf(other) === nameOf(claim) && uidOf(other) !== uidOf(claim))
        ) {
          const message = `PVC ${keyOf(claim)} was replaced during the backup`;
          throw new OrdinalError('ORD_VOLUME_DATA', message, { action: 'run the backup again' });
        }
        await output.volumes.confirm?.(keyOf(claim));
      } catch (error) {
        onFailure([claim], error);
        await discardVolumes(output, [claim]);
      }
    }
  });
}

/**
 * True if the failed volume must not be retried. This includes a failed hook, because running it
 * twice may be unsafe, and an unready member, because the others would only be stopped again.
 */
const isPermanent = (error: unknown) =>
  (error instanceof OrdinalError && error.code === 'ORD_BACKUP_HOOK') ||
  [CannotRestart, MemberLeftOut, SnapshotFailed].some((type) => error instanceof type);

function hasValidExclusions(claim: PersistentVolumeClaim, onFailure: OnFailure): boolean {
  try {
    excludedPaths(claim);
    return true;
  } catch (error) {
    onFailure([claim], error);
    return false;
  }
}

/**
 * Returns the PVCs that an unfinished restore is going to write, including those that do not exist
 * yet. Their present contents are what that restore is meant to replace.
 */
async function claimsAwaitingRestore({ client }: OpenCluster, near: readonly KubernetesObject[]) {
  const namespace = namespaceOf(near[0]!);
  const names = [
    ...new Set(
      (await listBlockingRestores(client, namespace)).flatMap((restore) => restore.claimNames),
    ),
  ];
  const used = claimWorkloads(names, { live: near, stored: [], pods: [] }).flatMap(
    (workload) => workload.claims,
  );
  const present = near.filter(isClaim).map(nameOf);
  return names
    .filter((name) => used.includes(name) || present.includes(name))
    .map((name): PersistentVolumeClaim => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace, name },
    }));
}

const BEING_DELETED =
  'the PVC is being deleted, so no snapshot or helper pod can use it (run `ordinal audit` for the commands that keep its data)';

const beingRestored = (claim: PersistentVolumeClaim) =>
  new OrdinalError('ORD_VOLUME_DATA', `a restore is replacing the data of PVC ${keyOf(claim)}`, {
    action: 'if it was interrupted, run the same `ordinal restore` again',
  });

const concernsVolume = (error: unknown) =>
  isUnexpectedObjectError(error) ||
  (error instanceof StatusError && error.code !== 401) ||
  (error instanceof OrdinalError && VOLUME_ERRORS.includes(error.code) && !isFullTarget(error));

/**
 * A volume that cannot have snapshots, such as a PersistentVolume written by hand, is read
 * directly. That is never done under a running member: a database would not recover from such a
 * copy.
 */
async function backUpNamespace(
  cluster: OpenCluster,
  namespace: NamespaceBackup & DowntimeOptions,
  work: OperationContext,
) {
  const { claims, objects, output, onFailure, hooks, databases, turns } = namespace;
  const classes = snapshotClasses(cluster.client);
  const fromSnapshots: PersistentVolumeClaim[] = [];
  const direct: PersistentVolumeClaim[] = [];
  const lacksSnapshots = async (claim: PersistentVolumeClaim) =>
    typeof (await classes.ofClaim(claim)) === 'string';
  const stopped = await claimsWithDowntime(namespace, lacksSnapshots);
  await backUpWithoutSnapshots(cluster, { ...namespace, claims: stopped }, work);
  const rest = claims.filter((claim) => !stopped.includes(claim));
  const running = namespace.allowDowntime
    ? await stopSplitDatabases(cluster, { ...namespace, claims: rest }, work)
    : rest;
  for (const claim of running) {
    const found = await classes.ofClaim(claim);
    const isDoubtful = typeof found === 'string' || found.isGuess === true;
    if (isDoubtful && !isOfRunningMember(claim, objects)) direct.push(claim);
    else if (typeof found === 'string') onFailure([claim], snapshotError(claim, found));
    else fromSnapshots.push(claim);
  }
  const copySnapshots = () =>
    backUpFromSnapshots(cluster, { ...namespace, claims: fromSnapshots, direct }, work).catch(
      (error: unknown) => onFailure(fromSnapshots, error),
    );
  const cleanup = fromSnapshots.length > 0 ? await turns.copies.together(copySnapshots) : undefined;
  // If direct copies follow, wait for the cleanup: a quota may not allow the next helper pod until
  // the last one is gone.
  if (direct.length === 0 && cleanup && output.cleanups) output.cleanups.push(cleanup.done);
  else await cleanup?.done;
  if (direct.length === 0) return;
  const readPods = () => listPods(cluster.client, namespaceOf(direct[0]!));
  const copyDirectly = async () => {
    for (const user of claimUsers(direct, { objects, pods: await readPods() })) {
      await copyWhileInUse(cluster, { ...user, output, hooks, databases }, work).catch(
        (error: unknown) => onFailure(user.claims, error),
      );
    }
  };
  // A hook may keep the application locked until its copy has ended.
  const isLocked = podsUsing(direct, await readPods()).some((pod) => hookOf(pod, 'before', hooks));
  await (isLocked ? turns.copies.alone(copyDirectly) : turns.copies.together(copyDirectly));
}

function isOfRunningMember(claim: PersistentVolumeClaim, objects: readonly KubernetesObject[]) {
  return claimUsers([claim], { objects, pods: [] }).some(({ isActive }) => isActive);
}
