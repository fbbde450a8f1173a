// `ordinal restore --in-place`: returns all PVCs of a running application to a backup at once, so
// that none of its members can pass its newer data on to the others.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { titleOf, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { retryIfHelperLost } from '../../../../core/volume-copy/start-again.ts';
import { isCoordinationRecord } from '../../../members/plan/coordination-record.ts';
import { isClaimOfActiveMember } from '../../objects/claim-users.ts';
import { claimWorkloads } from '../../objects/claim-workloads.ts';
import { CLAIM_SUBJECT, type SetName } from '../../objects/set-name.ts';
import { isMemberClaim } from '../../objects/set-objects.ts';
import { assertClaimsStillExist } from '../claims/claim-identity.ts';
import { markClaimsOfStartedCopy } from '../copies/earlier-copy.ts';
import { findMissingObjects } from '../creation/missing-objects.ts';
import { restoreObjects } from '../creation/restore-objects.ts';
import { withRehearsalGate } from '../isolated/isolate-copy.ts';
import { withStorageAccess } from '../isolated/storage-access.ts';
import { awaitPodsOfDeletedNodes } from '../live/lost-claims.ts';
import { selectObjects, type ObjectToRestore } from '../objects/restore-selection.ts';
import { isRefreshOfCopy, isForCopy } from '../plan/decide-restore.ts';
import { objectsForRefresh } from '../prepare/open-refresh.ts';
import type { PreparedRestore } from '../prepare/prepare-restore.ts';
import { storedSubject } from '../request/open-backup.ts';
import {
  awaitOperators,
  readOperatorManagedObjects,
  type LiveObjectMap,
} from '../waiting/await-operators.ts';
import { missingProbeCaveat } from '../waiting/await-working.ts';
import { awaitApplication } from './await-members.ts';
import { bindOwnVolumes } from './bind-own-volumes.ts';
import { resetCoordinationRecords, resetRecordsOfCopy } from './coordination-records.ts';
import { spareEmptyWorkloads } from './empty-workloads.ts';
import { finishRollbacks } from './finish-rollbacks.ts';
import { planInPlace } from './in-place-plan.ts';
import { restoreDataRecords } from './operated-sets.ts';
import { previousData } from './previous-data.ts';
import { replaceData } from './replace-data.ts';
import type { RestoredMember } from './restored-members.ts';
import { restorePasswords, withoutSpared } from './secrets/restore-passwords.ts';
import { planAfterRollout } from './unsafe-stops.ts';

interface InPlace extends Pick<PreparedRestore, 'backup' | 'decision' | 'options' | 'refresh'> {
  readonly subject: SetName;
}

interface RestoredInPlace {
  readonly members: readonly string[];
  readonly made: number;
  readonly claims: readonly PersistentVolumeClaim[];
  readonly leftRunning: readonly string[];
}

/** Resolves when the application works with the data of the backup. */
export async function restoreInPlace(
  cluster: OpenCluster,
  restore: InPlace,
  work: OperationContext,
): Promise<RestoredInPlace> {
  const { client } = cluster;
  const { backup, subject, decision, options } = restore;
  const isRefresh = isRefreshOfCopy(decision);
  const all = selectObjects(backup, { set: storedSubject(backup, subject) });
  // Only the replacement of the data is retried. Once the application may have started on its new
  // data, nothing is written again.
  const { leftRunning, replacement } = await retryIfHelperLost(work, (attempt) =>
    withStorageAccess(client, { backup, namespace: subject.namespace, work: attempt }, (source) =>
      planAndReplace(cluster, { ...restore, backup: source, all }, attempt),
    ),
  );
  if (!replacement?.missing.length) await warnOfMissingObjects(cluster, { ...restore, all }, work);
  if (!replacement) return { members: [], made: 0, claims: [], leftRunning };
  const { members, missing, previous, restored, objects, before } = replacement;
  const replaced = await previous.find();
  if (replaced) options.onReplaced?.(replaced);
  const made = missing.length === 0 ? 0 : await createMissing(cluster, { ...restore, all }, work);
  if (isRefresh) await markClaimsOfStartedCopy(client, restored);
  const explain = async (cause: unknown) => {
    work.signal.throwIfAborted();
    await assertClaimsStillExist(client, restored, backup.name);
    const message = `the data of ${backup.name} was restored, but the application is not ready: ${errorMessage(cause)}`;
    const undo = replaced && `; the previous data is kept as ${replaced.source}`;
    throw new OrdinalError('ORD_RESTORE', message, {
      action: `run ${quotedCommand('ordinal', 'why', '-n', subject.namespace)}${undo ?? ''}`,
      cause,
    });
  };
  const pods = await awaitApplication(cluster, { subject, members }, work).catch(explain);
  await awaitOperators(client, { objects, before }, work).catch(explain);
  if (isRefresh)
    await previous.expire?.(replaced).catch((cause: unknown) => {
      work.signal.throwIfAborted();
      work.warn(`the replaced data of earlier refreshes was not deleted: ${errorMessage(cause)}`);
    });
  const doubt = missingProbeCaveat(pods);
  if (doubt) work.warn(`${doubt}`, `check the data yourself`);
  const names = members.filter(({ surplus }) => !surplus).flatMap(userNames);
  return { members: [...new Set(names)], made, claims: restored, leftRunning };
}

/** Comes before the wait for the pods, which may need one of these objects. */
async function warnOfMissingObjects(
  { client }: OpenCluster,
  restore: InPlace & { readonly all: readonly ObjectToRestore[] },
  { warn }: OperationContext,
): Promise<void> {
  // A copy has objects of its own.
  if (isForCopy(restore.decision)) return;
  const objects = restore.all.filter(({ volume }) => !volume);
  const missing = await findMissingObjects(client, restore, objects);
  if (missing)
    warn(
      `warning: these objects are missing, and --in-place has not recreated them: ${missing.names}; ${missing.advice}`,
    );
}

async function createMissing(
  cluster: OpenCluster,
  {
    backup,
    subject,
    decision,
    refresh,
    all,
  }: InPlace & { readonly all: readonly ObjectToRestore[] },
  work: OperationContext,
): Promise<number> {
  const selected = refresh ? objectsForRefresh(refresh, decision) : all;
  const { wanted: objects, caveat } = refresh?.isolation
    ? await withRehearsalGate(cluster.client, subject.namespace, selected)
    : { wanted: selected, caveat: undefined };
  if (caveat) work.warn(`warning: ${caveat}`);
  // The records of a copy were reset with its data.
  const sets = objects.map(({ object }) => object).filter(isSet);
  const wanted = objects.filter(
    ({ object, volume }) => !volume && !(refresh && isCoordinationRecord(object, sets)),
  );
  const restore = { backup, wanted, ignorePlacement: false, isOriginal: !refresh };
  return (await restoreObjects(cluster, restore, work)).made;
}

/** A PVC is restored with one member, but other workloads may mount it too. */
function userNames({ member, set, volumes, workloads }: RestoredMember): string[] {
  const claims = volumes.map(({ stored }) => nameOf(stored));
  const live = workloads.filter((object) => object !== set);
  const users = claimWorkloads(claims, { live, stored: [], pods: [] });
  return [member.name, ...users.map(({ object }) => `${object.kind} ${nameOf(object)}`)];
}

async function planAndReplace(
  cluster: OpenCluster,
  restore: InPlace & { readonly all: readonly ObjectToRestore[] },
  work: OperationContext,
) {
  const { backup, subject, decision, options, all } = restore;
  const { client } = cluster;
  const { namespace } = subject;
  const claims = all.flatMap(({ volume }) => volume?.claim ?? []);
  await awaitPodsOfDeletedNodes(client, { namespace, claims }, work);
  const planWith = (own: OperationContext) => planInPlace(cluster, restore, own);
  let plan = await planAfterRollout(planWith, work);
  refuseOtherBackup(plan.members, { backup, options });
  if (await bindOwnVolumes(client, plan.members, work))
    plan = await planAfterRollout(planWith, { ...work, warn: () => {} });
  const { members, leftRunning } = await spareEmptyWorkloads(cluster, { ...plan, backup }, work);
  if (members.length === 0) return { leftRunning };
  const isStopped = (workload: KubernetesObject) => !leftRunning.includes(titleOf(workload));
  const { missing } = plan;
  const workloads = plan.workloads.filter(isStopped);
  const operated = plan.operated.filter(({ live }) => !live || isStopped(live));
  const sets = workloads.filter(isSet);
  const passwords = withoutSpared(plan.passwords, members, work);
  const previous = await previousData(
    cluster,
    { options, decision, backup, subject, members, sets, missing, passwords },
    work,
  );
  const objects = all.map(({ object }) => object);
  let before: LiveObjectMap | undefined;
  const beforeStart = async () => {
    before = await readOperatorManagedObjects(client, objects);
    for (const set of operated) await restoreDataRecords(client, set);
    await finishRollbacks(client, { backup, decision, members }, work);
    await restorePasswords(client, { passwords, members, saved: previous.savedSecrets }, work);
    const reset = isForCopy(decision) ? resetRecordsOfCopy : resetCoordinationRecords;
    const names = await reset(client, { sets, stored: backup.objects });
    if (names.length > 0)
      work.warn(`the application's records in these ConfigMaps were reset: ${names.join(', ')}`);
  };
  const { suspend, ignorePlacement } = options;
  const written = await replaceData(
    cluster,
    {
      backup,
      decision,
      members,
      suspend,
      ignorePlacement,
      previous,
      beforeStart,
      onData: options.onData,
      isClaimNamed: subject.kind === CLAIM_SUBJECT,
    },
    work,
  );
  // Omit the PVCs of members that an operator's spec no longer has, because the operator deletes
  // them.
  const restored = written.filter(
    (claim) =>
      !operated.some(
        ({ live }) => live && isMemberClaim(claim, live) && !isClaimOfActiveMember(claim, live),
      ),
  );
  const stopped = members.map((member) => ({ ...member, workloads }));
  return {
    leftRunning,
    replacement: { members: stopped, missing, previous, restored, objects, before },
  };
}

export function refuseOtherBackup(
  members: readonly { readonly unfinished: string | undefined }[],
  { backup, options }: Pick<InPlace, 'backup' | 'options'>,
): void {
  const other = members.find(({ unfinished }) => (unfinished ?? backup.name) !== backup.name);
  if (!other || options.from.includes(backup.name)) return;
  const message = `an unfinished restore has begun to write ${other.unfinished}, but the last backup is now ${backup.name}`;
  const action = 'add the name of the backup that you want to the source';
  throw new OrdinalError('ORD_BACKUP_AMBIGUOUS', message, { action });
}
