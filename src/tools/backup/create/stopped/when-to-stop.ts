// When a backup stops a pod. It never does without `--without-snapshots` or `--allow-downtime`.
// With them, `claimsWithDowntime` says which PVCs are concerned. Their pods are stopped unless
// `copyMember`, `copyOtherWorkload` or `stopUnlessEmpty` copies them while they run, or refuses.
// `refuseUnstoppable` is asked first, and one such member keeps its whole application from being
// copied. `refuseLossOfData` is asked last. A stop is an eviction, so it obeys quorums and
// PodDisruptionBudgets. If a member that was ready does not return, its copy is kept, the result
// lists it in `down`, and no other member of its application is stopped.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod, PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { keyOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../../../../core/api/resources.ts';
import { sleep, systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { poll } from '../../../../core/client/poll.ts';
import type { Shell } from '../../../../core/volume-copy/helper-job.ts';
import {
  type OperationContext,
  timeoutOf,
} from '../../../../core/volume-copy/operation-context.ts';
import type { MemberBlueprint } from '../../../../core/volume-copy/plan/member.ts';
import { lookForAnyFile } from '../../../stops/find-any-file.ts';
import { UNREADY_MS_MAX } from '../../../stops/plan/other-members.ts';
import { reasonsAgainstStop, type StopReason } from '../../../stops/plan/stop-reasons.ts';
import { readNextPodFacts } from '../../../stops/read-next-pod.ts';
import { type ClaimUser, claimUsers } from '../../objects/claim-users.ts';
import type { ExaminedDatabases } from '../databases/examine-databases.ts';
import type { NamespaceBackup } from '../snapshots/backup-snapshots.ts';
import { checkExclusions } from '../writing/excluded-data.ts';
import { discardVolumes } from '../writing/write-volumes.ts';
import {
  preCopyWhileRunning,
  copyWhileInUse,
  copyStopped,
  copyIfUnchanged,
  warnOfWriters,
  type LastChecks,
  type StoppingCopy,
} from './copy-directly.ts';
import { currentUsers } from './current-users.ts';
import type { Leadership } from './leadership.ts';
import { claimsOfSameApplications, type SetMember } from './plan-copies.ts';
import { stoppableDeployments } from './stop-deployment.ts';
import { CannotRestart, MemberLeftOut } from './stop-errors.ts';
import { stoppableMember, awaitOtherMembers, obstacleInOtherClusters } from './stop-member.ts';

export interface DowntimeOptions {
  readonly withoutSnapshots: boolean;
  /** Stop the pods whose volumes cannot have snapshots. */
  readonly allowDowntime: boolean;
}

/**
 * `--without-snapshots` concerns all PVCs whose data is stored. `--allow-downtime` concerns those
 * of each application that has a PVC without a snapshot class.
 */
export async function claimsWithDowntime(
  {
    claims,
    objects,
    withoutSnapshots,
    allowDowntime,
  }: Pick<NamespaceBackup, 'claims' | 'objects'> & DowntimeOptions,
  lacksSnapshots: (claim: PersistentVolumeClaim) => Promise<boolean>,
): Promise<readonly PersistentVolumeClaim[]> {
  if (withoutSnapshots) return claims;
  const without: PersistentVolumeClaim[] = [];
  for (const claim of allowDowntime ? claims : [])
    if (await lacksSnapshots(claim)) without.push(claim);
  return claimsOfSameApplications(without, claimUsers(claims, { objects, pods: [] }));
}

/** Throws OrdinalError `ORD_BACKUP_STOP` if no wait would make it safe to stop the member. */
export function refuseUnstoppable(set: AnySet, { name, template, pod }: MemberBlueprint): void {
  const refuse = (reason: string, action: string) => {
    const message = `cannot stop ${name} of ${set.kind} ${keyOf(set)} for the backup: ${reason}`;
    throw new OrdinalError('ORD_BACKUP_STOP', message, { action });
  };
  if (template.spec?.nodeName) {
    refuse(
      'its template sets nodeName, so it would start again during the copy',
      'use a nodeSelector instead of nodeName',
    );
  }
  const isOutdated = pod && reasonsAgainstStop({ set, pod }, ['outdated-template']).length > 0;
  if (isOutdated && set.spec?.updateStrategy?.type === 'OnDelete') {
    refuse(
      'with the OnDelete strategy it would return with the new template',
      'finish the update first, or revert the template',
    );
  }
}

interface MemberBackup {
  readonly user: SetMember;
  readonly backup: NamespaceBackup;
  readonly leadership: Leadership;
}

/**
 * Stops the member of a set, even if its files do not change. It keeps running if its database is
 * certainly outside its PVC. If it could not start again, or other members are not ready, it is
 * copied while it runs, provided that no file changes.
 */
export async function copyMember(
  cluster: OpenCluster,
  { user: { set, claims, member }, backup, leadership }: MemberBackup,
  work: OperationContext,
): Promise<void> {
  const { output, hooks, databases, outages } = backup;
  // Reads the member again, because its pod may have moved while the other members were copied.
  const current = async () => {
    const users = await currentUsers(cluster, backup, claims);
    const now = users.find((user) => user.member.name === member.name)!;
    return { ...now, claims, set, output, hooks, databases, outages, leadership };
  };
  const first = await current();
  if (first.member.pod && (await databases.lostOnStop(first.member.pod)))
    return await copyWhileInUse(cluster, first, work);
  const stranding =
    (await obstacleInOtherClusters(cluster, first)) ?? (await obstacleToStop(cluster, first, work));
  const unready = stranding ? [] : await awaitOtherMembers(cluster, await current(), work);
  if (stranding || unready.length > 0) {
    const obstacle =
      stranding?.message ?? `${member.name} cannot be stopped until ${unready.join(', ')} is ready`;
    if (await copyIfUnchanged(cluster, await current(), work))
      return work.warn(
        `${obstacle}, so it was copied while it ran; none of its files changed meanwhile`,
      );
    if (stranding) throw new CannotRestart(stranding);
    // A larger backup skips this member. The backup of a single set would be useless without the
    // member, so that backup keeps waiting.
    if (backup.continuesAfterFailure)
      throw new MemberLeftOut(`${obstacle}, and its volumes cannot be copied while it writes`);
  }
  if (output.volumes.copyAhead) await preCopyWhileRunning(cluster, await current(), work);
  const leads = leadership.leaders.includes(member.name);
  // Before the leader stops, the follower that has just restarted gets `minReadySeconds` to settle,
  // because it may have to take over.
  if (leads) await sleep(systemClock, (set.spec?.minReadySeconds ?? 0) * 1000, work.signal);
  work.signal.throwIfAborted();
  await leadership.isUnchanged();
  const copying = await current();
  // The copy in advance may have taken hours.
  await refuseIfUnableToReturn(cluster, copying, work);
  const stoppable = stoppableMember(cluster, copying, work);
  await stopUnlessEmpty(cluster, { ...copying, stoppable }, work);
}

/**
 * Of the other workloads, only Deployments are stopped, if nothing else writes to their PVCs and
 * they have no `nodeName`. They stop only if files change during an attempt to copy them while
 * they run, or if that cannot be seen: on a raw volume, or one that cannot be mounted twice.
 */
export async function copyOtherWorkload(
  cluster: OpenCluster,
  { user, backup }: { user: ClaimUser; backup: NamespaceBackup },
  work: OperationContext,
): Promise<void> {
  const { objects, output, hooks, databases, outages } = backup;
  const stoppable = await stoppableDeployments(cluster, { ...user, objects }, work);
  const copying = { ...user, output, hooks, databases, outages };
  if (!stoppable) return await copyWhileInUse(cluster, copying, work);
  for (const pod of stoppable.pods) {
    if (await databases.lostOnStop(pod)) return await copyWhileInUse(cluster, copying, work);
  }
  if (await copyIfUnchanged(cluster, copying, work)) {
    await warnOfWriters(cluster, copying, work);
    return;
  }
  await refuseIfUnableToReturn(cluster, copying, work);
  await stopUnlessEmpty(cluster, { ...copying, stoppable }, work);
}

/**
 * A pod also keeps running if its Redis has keys that it could not save. One whose Redis never
 * saves is stopped only if something else changes its files.
 */
async function stopUnlessEmpty(
  cluster: OpenCluster,
  copying: StoppingCopy,
  work: OperationContext,
): Promise<void> {
  const { databases, stoppable, output, claims } = copying;
  const saveKeys = () => databases.saveKeys([copying], { stopsPods: true });
  if (!(await saveKeys())) return await copyWhileInUse(cluster, copying, work);
  const isCache = databases.keys.forgetsKeys(stoppable.pods);
  if (isCache && (await copyIfUnchanged(cluster, copying, work))) return;
  const lastChecks: LastChecks = {
    async copyWithoutStop(helper) {
      // Clients have kept writing while the helper pod started.
      if (!databases.keys.mayMissSignal(stoppable.pods) || (await saveKeys()))
        return await copyIfEmpty(helper, copying, work);
      databases.onCopy(copying, 'running');
      await output.volumes.write(helper, { claims }, work);
      return true;
    },
    refuseStop: (pod) => refuseLossOfData(cluster, pod, databases),
  };
  await copyStopped(cluster, { ...copying, ...lastChecks }, work);
}

/**
 * Copies volumes without a file while their pods run, because a stop would gain nothing, and would
 * erase data that is elsewhere. Returns false, and stores nothing, unless they stay empty. A
 * program that may write its first file when it stops, such as Redis, is stopped all the same.
 * So is a pod whose volumes cannot be mounted twice, because nothing can look at them.
 */
async function copyIfEmpty(
  helper: Shell,
  copying: StoppingCopy,
  work: OperationContext,
): Promise<boolean> {
  const { stoppable, claims, output, databases } = copying;
  const isEmpty = async () => (await lookForAnyFile(helper, claims, work)) === 'absent';
  if (stoppable.pods.length === 0 || !(await isEmpty())) return false;
  for (const pod of stoppable.pods) if (await databases.mayWriteOnStop(copying, pod)) return false;
  try {
    await output.volumes.write(helper, { claims }, work);
  } catch (error) {
    // tar fails if a new file changes while it is being read.
    const mayBeChange = error instanceof OrdinalError && error.code === 'ORD_VOLUME_DATA';
    if (!mayBeChange || (await isEmpty())) throw error;
    await discardVolumes(output, claims);
    return false;
  }
  if (!(await isEmpty())) {
    await discardVolumes(output, claims);
    return false;
  }
  await checkExclusions(helper, copying, work);
  databases.onCopy(copying, 'empty');
  return true;
}

/** Throws OrdinalError `ORD_BACKUP_STOP` if a PVC is being deleted, or lacks the database. */
async function refuseLossOfData(
  { client }: OpenCluster,
  pod: Pod,
  databases: ExaminedDatabases,
): Promise<void> {
  const api = client.resource(persistentVolumeClaims);
  const claims = await Promise.all(
    claimNames(pod).map((name) => api.get({ namespace: namespaceOf(pod), name })),
  );
  const facts = { pod, claims, outside: await databases.lostOnStop(pod) };
  const [reason] = reasonsAgainstStop(facts, ['claim-being-deleted', 'data-not-on-pvc']);
  if (reason) throw new OrdinalError('ORD_BACKUP_STOP', reason.message, { action: reason.action });
}

async function refuseIfUnableToReturn(
  cluster: OpenCluster,
  user: ClaimUser,
  work: OperationContext,
) {
  const obstacle = await obstacleToStop(cluster, user, work);
  if (obstacle) throw new CannotRestart(obstacle);
}

/**
 * Why the pod's successor would not work. A pod in which nothing runs has nothing to lose. A
 * rollout that may only be slow gets some time to prove its template.
 */
async function obstacleToStop(
  { client }: OpenCluster,
  { set, member, claims }: ClaimUser,
  work: OperationContext,
): Promise<StopReason | undefined> {
  const { pod } = member;
  if (!pod?.status?.containerStatuses?.some(({ state }) => state?.running)) return undefined;
  const ask = async () => {
    const facts = await readNextPodFacts(client, { set, member: { ...member, pod }, claims }, work);
    return reasonsAgainstStop(facts, ['no-node', 'missing-config', 'unproven-template'])[0];
  };
  const waiting = { signal: work.signal, timeoutMs: Math.min(timeoutOf(work), UNREADY_MS_MAX) };
  return (await poll(ask, (reason) => !reason?.isTransient, waiting)).last;
}
