// Carries out one step of a PVC's migration to another storage class (OS-404 … OS-407). Every step
// is safe to repeat, because progress is recorded on the objects, and the old volume is kept until
// the member works with the new one.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isConflict,
  isForbidden,
  isNotFound,
} from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { DATA_ORIGIN, originMark } from '../../../core/api/ordinal/data-origin.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { quoted, quotedCommand } from '../../../core/base/pure/command.ts';
import type { Client } from '../../../core/client/client.ts';
import { admitHelper, type HelperAdmissionRequest } from '../../../core/volume-copy/admission.ts';
import { userOf } from '../../../core/volume-copy/plan/member.ts';
import type { HelperProgress } from '../../../core/volume-copy/plan/pod-progress.ts';
import { runningLevelOf } from '../../../core/volume-copy/selinux-level.ts';
import { deleteClaim, listVolumes } from '../../../core/volume-guard/guard.ts';
import {
  judgeEmptiness,
  isConclusiveFailure,
  reserveCommand,
  notEmptyText,
} from '../../../core/volume-guard/plan/judge-emptiness.ts';
import {
  type LossReason,
  emptinessIfUnbound,
  isUnexamined,
  UNEXAMINED,
} from '../../../core/volume-guard/plan/reason.ts';
import {
  beginVolumeReturn,
  unretainVolume,
  retainUnexaminedVolume,
} from '../../../core/volume-guard/return-volume.ts';
import type { RunInPod } from '../../../core/workload/run-hook.ts';
import type { WriteLog } from '../../../core/workload/write-log.ts';
import { OLD_VOLUME_ANNOTATION } from '../plan/claims.ts';
import type { ClaimMigration } from '../plan/snapshot.ts';
import { abandonedMark } from '../plan/volumes/abandoned-migration.ts';
import { KEPT_METADATA, keptMetadataOf, metadataToKeep } from '../plan/volumes/kept-metadata.ts';
import { isOverdue, withWaitBegun, withWaitEnded } from '../plan/volumes/migration-deadline.ts';
import {
  withoutUncheckedMark,
  COPIED_ANNOTATION,
  copiedVolumes,
  isKeptAfterCancellation,
  KEPT_ANNOTATION,
  KEPT_CLAIM_TEXT,
  migrationClaim,
  migrationClaimName,
} from '../plan/volumes/migration.ts';
import type { TrackedCache } from '../set-caches.ts';
import type { SetEvents } from '../status/set-events.ts';
import {
  copyPodOf,
  removeHelper,
  runHelper,
  RUNS_AS_ANNOTATION,
  readCheckPodOf,
  OWN_COPY_REASON,
  emptinessCheckPodOf,
} from './migration-pod.ts';
import {
  checkNewVolume,
  reserveVolume,
  restoreReclaimPolicy,
  retainVolume,
  makeVolumeAvailable,
} from './migration-volumes.ts';

export interface MigrationContext {
  readonly client: Client;
  readonly clock: Clock;
  readonly set: AnySet;
  readonly runInPod?: RunInPod | undefined;
  readonly writes: WriteLog<TrackedCache>;
  readonly events: Pick<SetEvents, 'migration' | 'ownersChanged'>;
}

/**
 * The annotation on the old PVC after a migration was refused because the new volume was not empty.
 * It holds the set's generation, that volume's name and some of its files.
 */
const REFUSAL = 'apps.ordinal.dev/migration-refused';

/** On the PVC with the new volume, until the migration is finished. Nothing reads it. */
const AWAITED_BINDING = 'apps.ordinal.dev/awaited-binding';

type Step = (migration: ClaimMigration, context: MigrationContext) => Promise<void>;

const STEPS: Readonly<Record<ClaimMigration['step'], Step>> = {
  reserve,
  check,
  copy,
  'hand-over': handOver,
  finish,
  abandon,
};

export async function migrateClaim(
  migration: ClaimMigration,
  context: MigrationContext,
): Promise<void> {
  try {
    await STEPS[migration.step](migration, context);
  } catch (error) {
    if (isOutdatedPlan(error, migration)) throw error;
    const advice = error instanceof OrdinalError && error.action;
    const reported = advice ? new Error(`${error.message}; ${advice}`) : error;
    context.events.migration(nameOf(migration.claim), reported);
    throw error;
  }
}

/** Another controller has just changed an object, or the cache still had the temporary PVC. */
const isOutdatedPlan = (error: unknown, { claim }: ClaimMigration) =>
  isConflict(error) ||
  (isNotFound(error) && errorMessage(error).includes(`"${nextPlaceOf(claim).name}"`));

/** OS-405: surfaces any rejection by the cluster while the member is still running. */
async function reserve(migration: ClaimMigration, context: MigrationContext): Promise<void> {
  const { client, set } = context;
  const next = migrationClaim(set, migration.claim);
  const old = await client.resource(persistentVolumeClaims).get(namespacedName(migration.claim));
  const [generation, volumeName = '', ...found] =
    old.metadata.annotations?.[REFUSAL]?.split(' ') ?? [];
  await makeVolumeAvailable(client, volumeName, next);
  // Do not retry at the same generation. Another attempt would get the same non-empty volume, and
  // might stop the member each time.
  if (generation === `${set.metadata.generation}`) {
    const message = notEmptyText({ ...next, spec: { volumeName } }, { found: found.join(' ') });
    const retry = quotedCommand(
      'kubectl',
      'annotate',
      'pvc',
      nameOf(old),
      '-n',
      namespaceOf(old),
      `${REFUSAL}-`,
    );
    const action = `choose another class, or reserve an empty volume with ${quoted(reserveCommand(next))} and run ${retry}`;
    throw new OrdinalError('ORD_VOLUME_NOT_EMPTY', message, { action });
  }
  await admitHelper(client, copyPodOf(migration));
  record(context, await client.resource(persistentVolumeClaims).create(next));
}

/** OS-405: detects an unpullable image or unreadable files while the member is still running. */
async function check(migration: ClaimMigration, context: MigrationContext): Promise<void> {
  const { client } = context;
  const claims = client.resource(persistentVolumeClaims);
  const next = await claims.get(nextPlaceOf(migration.claim));
  if (isUnexamined(next) && !emptinessIfUnbound(next)) {
    await examine(emptinessCheckPodOf(migration), { migration, next }, context);
    return;
  }
  const { runInPod } = context;
  const trial = {
    ...readCheckPodOf(migration, await claims.get(namespacedName(migration.claim))),
    findLevel: runInPod && (() => runningLevelOf(runInPod, migration.member)),
  };
  if ((await runAndReport(trial, { migration, next }, context)).state !== 'succeeded') return;
  const annotations = { ...withoutUncheckedMark(next).metadata.annotations };
  // Add the UNEXAMINED annotation, which is missing if an earlier version created the PVC.
  if (emptinessIfUnbound(next)) annotations[UNEXAMINED] = 'migration';
  const { uid, gid = '' } = userOf(migration.member);
  if (uid !== undefined) annotations[RUNS_AS_ANNOTATION] = `${uid}:${gid}`;
  record(context, await claims.update({ ...next, metadata: { ...next.metadata, annotations } }));
  await removeHelper(client, migration);
}

/**
 * OS-421: checks the volume of the new PVC. It is accepted if it is empty, and otherwise released
 * again. Returns the helper's progress while there is no result.
 */
async function examine(
  request: HelperAdmissionRequest,
  { migration, next }: { migration: ClaimMigration; next: PersistentVolumeClaim },
  context: MigrationContext,
): Promise<HelperProgress | undefined> {
  const { client, set, events } = context;
  const claims = client.resource(persistentVolumeClaims);
  await retainUnexaminedVolume(client, next);
  const progress = await runHelper(client, request, next);
  const failure = 'reason' in progress ? progress.reason : undefined;
  if (failure !== undefined && !isConclusiveFailure(failure)) {
    events.migration(nameOf(migration.claim), new Error(`pod ${request.name}: ${failure}`));
    return progress;
  }
  if (emptinessIfUnbound(next) || (failure === undefined && progress.state !== 'succeeded'))
    return progress;
  const look = judgeEmptiness(next, failure);
  if (look.is === 'empty') {
    await unretainVolume(client, next, look);
    const { [UNEXAMINED]: _mark, ...annotations } = next.metadata.annotations ?? {};
    record(context, await claims.update({ ...next, metadata: { ...next.metadata, annotations } }));
    await removeHelper(client, migration);
    return undefined;
  }
  const old = await claims.get(namespacedName(migration.claim));
  const refusal = `${set.metadata.generation} ${next.spec?.volumeName} ${look.found}`;
  const annotations = { ...old.metadata.annotations, [REFUSAL]: refusal };
  record(context, await claims.update({ ...old, metadata: { ...old.metadata, annotations } }));
  await beginVolumeReturn(client, next);
  await removeHelper(client, migration);
  return undefined;
}

async function copy(migration: ClaimMigration, context: MigrationContext): Promise<void> {
  const { client, clock, set } = context;
  const claims = client.resource(persistentVolumeClaims);
  const stored = await claims.get(nextPlaceOf(migration.claim));
  // The copy may have finished after this plan was made. Do not start a second helper pod, which
  // would erase the copied data.
  if (copiedVolumes(stored)) return;
  const write = async (before: PersistentVolumeClaim, changed: PersistentVolumeClaim) =>
    changed === before ? before : record(context, await claims.update(changed));
  const waitOrGiveUp = async (cause: string) => {
    const next = await write(stored, withWaitBegun(stored, clock.now()));
    if (isOverdue(set, next, clock.now())) await giveUp(migration, cause, context);
  };
  const run = isUnexamined(stored) ? examine : runAndReport;
  let progress: HelperProgress | undefined;
  try {
    progress = await run(copyPodOf(migration, stored), { migration, next: stored }, context);
  } catch (error) {
    // Any other error may be passing, and the copy may be running meanwhile.
    if (isRefusal(error)) await waitOrGiveUp(errorMessage(error));
    throw error;
  }
  if (!progress) return;
  if (isUnexamined(stored) || !BEGUN.includes(progress.state))
    return await waitOrGiveUp('reason' in progress ? progress.reason : NOT_STARTED);
  if (progress.state !== 'succeeded') {
    await write(stored, withWaitEnded(stored));
    return;
  }
  await markCopied(migration, { next: stored, unowned: progress.message.trim() }, context);
}

const BEGUN: readonly HelperProgress['state'][] = ['running', 'failed', 'succeeded'];
const NOT_STARTED =
  'its helper pod did not start, perhaps because a volume was not provisioned or attached';

const isRefusal = (error: unknown) => error instanceof OrdinalError || isForbidden(error);

/** OS-422: the next plan discards the new PVC, and recreates the member. */
async function giveUp({ claim }: ClaimMigration, cause: string, context: MigrationContext) {
  const claims = context.client.resource(persistentVolumeClaims);
  const old = await claims.get(namespacedName(claim));
  const annotations = { ...old.metadata.annotations, ...abandonedMark(context.set, old, cause) };
  record(context, await claims.update({ ...old, metadata: { ...old.metadata, annotations } }));
  context.events.migration(
    nameOf(claim),
    new Error(`the copy did not begin by the progress deadline: ${cause}`),
  );
}

async function markCopied(
  { claim }: ClaimMigration,
  { next, unowned }: { next: PersistentVolumeClaim; unowned: string },
  context: MigrationContext,
): Promise<void> {
  const claims = context.client.resource(persistentVolumeClaims);
  if (unowned !== '') context.events.ownersChanged(nameOf(claim), unowned);
  const old = await claims.get(namespacedName(claim));
  const from = old.spec?.volumeName ?? '';
  const to = next.spec?.volumeName ?? '';
  const annotations = { [COPIED_ANNOTATION]: `${from} ${to}`, ...originMark(old, to) };
  // Remove the owner reference, so that the new PVC is not deleted with the set. From now on, it
  // may be the only PVC that has this data.
  const { ownerReferences: _owner, ...metadata } = next.metadata;
  const marked = { ...metadata, annotations: { ...metadata.annotations, ...annotations } };
  record(context, await claims.update({ ...next, metadata: marked }));
}

/** Runs the helper pod, and reports its problems as events. */
async function runAndReport(
  request: HelperAdmissionRequest,
  { migration, next }: { migration: ClaimMigration; next: PersistentVolumeClaim },
  { client, events }: MigrationContext,
): Promise<HelperProgress> {
  const progress = await runHelper(client, request, next);
  if ('reason' in progress) {
    events.migration(nameOf(migration.claim), new Error(`pod ${request.name}: ${progress.reason}`));
  }
  return progress;
}

/**
 * Deletes the old PVC but retains its volume, and then creates a PVC of the same name that is bound
 * to the new volume.
 */
async function handOver(migration: ClaimMigration, context: MigrationContext): Promise<void> {
  const { client } = context;
  const { claim } = migration;
  const claims = client.resource(persistentVolumeClaims);
  const next = await claims.get(nextPlaceOf(claim));
  const copied = copiedVolumes(next);
  if (!copied) return;
  await removeHelper(client, migration);
  const { from, to } = copied;
  const found = await claims.get(namespacedName(claim)).catch(ignoring(isNotFound));
  if (found?.spec?.volumeName === from) {
    await checkNewVolume(client, to, { next, claim });
    await retainVolume(client, found);
    await keepMetadata(found, next, context);
    const reason = { is: 'stored', at: `PersistentVolume ${to}` } as const;
    if (!isTerminating(found)) await deleteClaim(client, found, { reason, ifUnchanged: true });
    return;
  }
  if (!found) {
    await reserveVolume(context, await checkNewVolume(client, to, { next, claim }), claim);
    const origin = next.metadata.annotations?.[DATA_ORIGIN];
    const marks = { [OLD_VOLUME_ANNOTATION]: from, ...(origin && { [DATA_ORIGIN]: origin }) };
    const kept = keptMetadataOf(next);
    const labels = { ...claim.metadata.labels, ...kept.labels };
    const annotations = { ...claim.metadata.annotations, ...kept.annotations, ...marks };
    const metadata = { ...claim.metadata, labels, annotations };
    const spec = { ...next.spec, volumeName: to };
    record(context, await claims.create({ ...claim, metadata, spec }));
  } else if (found.spec?.volumeName !== to) {
    throw new Error(`another PVC of this name was created; ${nameOf(next)} has the data`);
  }
  await removeClaim(client, next, { is: 'stored', at: `PVC ${nameOf(claim)}` });
  await hastenBinding(claim, context);
}

/**
 * Two workers of Kubernetes' volume controller mark a reserved volume Bound. If the one that binds
 * the PVC loses that conflict, it waits up to 15 s for its resync, unless the PVC changes.
 */
async function hastenBinding(claim: PersistentVolumeClaim, context: MigrationContext) {
  const claims = context.client.resource(persistentVolumeClaims);
  const found = await claims.get(namespacedName(claim));
  if (found.status?.phase === 'Bound') return;
  const annotations = { ...found.metadata.annotations, [AWAITED_BINDING]: 'true' };
  // After a conflict, the PVC has changed anyway.
  const written = await claims
    .update({ ...found, metadata: { ...found.metadata, annotations } })
    .catch(ignoring(isConflict));
  if (written) record(context, written);
}

/** OS-423: stores the labels and annotations of the old PVC before it is deleted. */
async function keepMetadata(
  old: PersistentVolumeClaim,
  next: PersistentVolumeClaim,
  context: MigrationContext,
): Promise<void> {
  const kept = metadataToKeep(old);
  if (next.metadata.annotations?.[KEPT_METADATA] === kept) return;
  const annotations = { ...next.metadata.annotations, [KEPT_METADATA]: kept };
  const claims = context.client.resource(persistentVolumeClaims);
  record(context, await claims.update({ ...next, metadata: { ...next.metadata, annotations } }));
}

/** OS-406: the member works with its new volume, so the old one gets its reclaim policy back. */
async function finish({ claim }: ClaimMigration, context: MigrationContext): Promise<void> {
  const { client, events } = context;
  const claims = client.resource(persistentVolumeClaims);
  const found = await claims.get(namespacedName(claim));
  const {
    [OLD_VOLUME_ANNOTATION]: old = '',
    [AWAITED_BINDING]: _,
    ...annotations
  } = found.metadata.annotations ?? {};
  const [from = ''] = old.split(' ');
  if (from !== found.spec?.volumeName) await restoreReclaimPolicy(client, from, found);
  record(context, await claims.update({ ...found, metadata: { ...found.metadata, annotations } }));
  events.migration(nameOf(claim));
}

/**
 * OS-407: cancels a migration, because the class was changed back or the old volume has newer data
 * than the copy.
 */
async function abandon(migration: ClaimMigration, context: MigrationContext): Promise<void> {
  const { client, events } = context;
  const { claim } = migration;
  await removeHelper(client, migration);
  const claims = client.resource(persistentVolumeClaims);
  const next = await claims.get(nextPlaceOf(claim)).catch(ignoring(isNotFound));
  if (!next) return;
  const copied = copiedVolumes(next);
  if (copied) await restoreReclaimPolicy(client, copied.from, claim);
  if (isTerminating(next)) return;
  if (emptinessIfUnbound(next)) {
    if (await listVolumes(client)) await beginVolumeReturn(client, next);
    else await keepUnboundClaim(migration, next, context);
    return;
  }
  if (!isUnexamined(next)) return await removeClaim(client, next, OWN_COPY_REASON);
  await beginVolumeReturn(client, next);
  const left = `it was cancelled before PersistentVolume ${next.spec?.volumeName} was seen to be empty, so that volume is retained`;
  events.migration(nameOf(claim), new Error(left));
}

async function keepUnboundClaim(
  { claim }: ClaimMigration,
  next: PersistentVolumeClaim,
  context: MigrationContext,
): Promise<void> {
  if (isKeptAfterCancellation(next)) return;
  const annotations = { ...next.metadata.annotations, [KEPT_ANNOTATION]: 'true' };
  const claims = context.client.resource(persistentVolumeClaims);
  record(context, await claims.update({ ...next, metadata: { ...next.metadata, annotations } }));
  const kept = `it was cancelled, and PVC ${nameOf(next)} ${KEPT_CLAIM_TEXT}`;
  context.events.migration(nameOf(claim), new Error(kept));
}

const nextPlaceOf = (claim: PersistentVolumeClaim) => ({
  namespace: namespaceOf(claim),
  name: migrationClaimName(nameOf(claim)),
});

async function removeClaim(client: Client, claim: PersistentVolumeClaim, reason: LossReason) {
  if (!isTerminating(claim)) await deleteClaim(client, claim, { reason });
}

function record({ writes, set }: MigrationContext, written: PersistentVolumeClaim) {
  writes.record({ key: keyOf(set), uid: uidOf(set) }, 'claims', written);
  return written;
}
