// Copies PVCs without snapshots, and stops their pods if plan/when-to-stop.ts decides so. Only
// `--without-snapshots` and `--allow-downtime` lead here. A stop is an eviction, so it obeys
// quorums and PodDisruptionBudgets. If a member that was ready does not return, its copy is kept,
// the result lists it in `down`, and no other member of its application is stopped.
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
import type { StopObjection } from '../../../stops/plan/stop-facts.ts';
import {
  reasonsAgainstStop,
  refusalAmong,
  type StopReason,
} from '../../../stops/plan/stop-reasons.ts';
import { StopGate } from '../../../stops/stop-gate.ts';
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
  type DirectCopy,
  type LastChecks,
  type StoppingCopy,
} from './copy-directly.ts';
import { currentUsers } from './current-users.ts';
import type { Leadership } from './leadership.ts';
import { claimsOfSameApplications, type SetMember } from './plan-copies.ts';
import { decideBeforeStop, decideCopy, type Decision } from './plan/when-to-stop.ts';
import { stoppableDeployments } from './stop-deployment.ts';
import { CannotRestart, MemberLeftOut } from './stop-errors.ts';
import {
  awaitOtherMembers,
  obstacleInOtherClusters,
  stoppableMember,
  type StoppableWorkload,
} from './stop-member.ts';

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
  if (pod && refusalAmong(reasonsAgainstStop({ set, pod }, 'backup'))) {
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

/** How each fact is found out. A decision asks for each at most once. */
type Questions<Facts> = Record<keyof Facts, () => boolean | Promise<boolean>>;

async function verdictOf<Facts, Result>(
  decide: (known: Partial<Facts>) => Decision<Facts, Result>,
  questions: NoInfer<Questions<Facts>>,
): Promise<Result> {
  for (let known: Partial<Facts> = {}; ;) {
    const decision = decide(known);
    if ('verdict' in decision) return decision.verdict;
    known = { ...known, [decision.needs]: await questions[decision.needs]() };
  }
}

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
  let copying = await current();
  let stoppable: StoppableWorkload | undefined;
  const stopping = () => ({
    ...copying,
    stoppable: (stoppable ??= stoppableMember(cluster, copying, work)),
  });
  let stranding: StopObjection | undefined;
  let unready: string[] = [];
  const obstacle = () =>
    stranding?.message ?? `${member.name} cannot be stopped until ${unready.join(', ')} is ready`;
  const verdict = await verdictOf(decideCopy, {
    ...questionsAboutKeys(cluster, stopping, work),
    canStop: () => true,
    isMember: () => true,
    continuesAfterFailure: () => !!backup.continuesAfterFailure,
    losesDatabase: () => losesDatabase(databases, copying.member.pod ? [copying.member.pod] : []),
    async isStranded() {
      stranding = await obstacleInOtherClusters(cluster, copying);
      stranding ??= await obstacleToStop(cluster, copying, work);
      return !!stranding;
    },
    async lacksOtherMembers() {
      unready = await awaitOtherMembers(cluster, await current(), work);
      return unready.length > 0;
    },
    async staysUnchanged() {
      if (!(await copyIfUnchanged(cluster, await current(), work))) return false;
      work.warn(
        `${obstacle()}, so it was copied while it ran; none of its files changed meanwhile`,
      );
      return true;
    },
    async isStrandedAtStop() {
      if (output.volumes.copyAhead) await preCopyWhileRunning(cluster, await current(), work);
      // The follower that has just restarted may have to take over, so it gets time to settle.
      if (leadership.leaders.includes(member.name))
        await sleep(systemClock, (set.spec?.minReadySeconds ?? 0) * 1000, work.signal);
      work.signal.throwIfAborted();
      await leadership.isUnchanged();
      copying = await current();
      stranding = await obstacleToStop(cluster, copying, work);
      return !!stranding;
    },
  });
  if (verdict === 'refuse') throw new CannotRestart(stranding!);
  if (verdict === 'leave-out')
    throw new MemberLeftOut(`${obstacle()}, and its volumes cannot be copied while it writes`);
  if (verdict === 'copy-in-use') await copyWithoutStop(cluster, { ...copying, backup }, work);
  if (verdict === 'stop') await stopAfterLastChecks(cluster, stopping(), work);
}

export async function copyOtherWorkload(
  cluster: OpenCluster,
  { user, backup }: { user: ClaimUser; backup: NamespaceBackup },
  work: OperationContext,
): Promise<void> {
  const { objects, output, hooks, databases, outages } = backup;
  const stoppable = await stoppableDeployments(cluster, { ...user, objects }, work);
  const copying = { ...user, output, hooks, databases, outages };
  const stopping = () => ({ ...copying, stoppable: stoppable! });
  let stranding: StopObjection | undefined;
  const isStranded = async () => !!(stranding = await obstacleToStop(cluster, copying, work));
  const verdict = await verdictOf(decideCopy, {
    ...questionsAboutKeys(cluster, stopping, work),
    canStop: () => !!stoppable,
    isMember: () => false,
    lacksOtherMembers: () => false,
    continuesAfterFailure: () => !!backup.continuesAfterFailure,
    losesDatabase: () => losesDatabase(databases, stoppable!.pods),
    isStranded,
    isStrandedAtStop: isStranded,
    async staysUnchanged() {
      if (!(await copyIfUnchanged(cluster, copying, work))) return false;
      await warnOfWriters(cluster, copying, work);
      return true;
    },
  });
  if (verdict === 'refuse') throw new CannotRestart(stranding!);
  if (verdict === 'copy-in-use') await copyWithoutStop(cluster, { ...copying, backup }, work);
  if (verdict === 'stop') await stopAfterLastChecks(cluster, stopping(), work);
}

async function copyWithoutStop(
  cluster: OpenCluster,
  { backup, ...copying }: DirectCopy & { readonly backup: NamespaceBackup },
  work: OperationContext,
): Promise<void> {
  if (backup.hasSnapshots) throw new MemberLeftOut(`the backup cannot stop ${copying.member.name}`);
  await copyWhileInUse(cluster, copying, work);
}

async function losesDatabase(databases: ExaminedDatabases, pods: readonly Pod[]) {
  for (const pod of pods) if (await databases.lostOnStop(pod)) return true;
  return false;
}

const questionsAboutKeys = (
  cluster: OpenCluster,
  stopping: () => StoppingCopy,
  work: OperationContext,
) => ({
  savesKeys: () => stopping().databases.saveKeys([stopping()], { stopsPods: true }),
  async losesLastWrites() {
    const gate = new StopGate(cluster, 'backup', work);
    const reason = refusalAmong(await gate.search(stopping().stoppable.pods));
    if (reason)
      work.warn(`the pod is copied while it runs, because ${reason.message}`, reason.remedy);
    return !!reason;
  },
  async needsStopToSave() {
    const copying = stopping();
    await copying.databases.saveKeys([copying]);
    return copying.databases.keys.needsStop(copying.stoppable.pods);
  },
  forgetsKeys: () => stopping().databases.keys.forgetsKeys(stopping().stoppable.pods),
  staysUnchangedAfterSave: () => copyIfUnchanged(cluster, stopping(), work),
});

async function stopAfterLastChecks(
  cluster: OpenCluster,
  copying: StoppingCopy,
  work: OperationContext,
): Promise<void> {
  const { databases, claims } = copying;
  const { pods } = copying.stoppable;
  const lastChecks: LastChecks = {
    async copyWithoutStop(helper) {
      const verdict = await verdictOf(decideBeforeStop, {
        isEmpty: async () =>
          pods.length > 0 && (await lookForAnyFile(helper, claims, work)) === 'absent',
        async mayWriteOnStop() {
          for (const pod of pods) if (await databases.mayWriteOnStop(copying, pod)) return true;
          return false;
        },
        staysEmpty: () => copyIfEmpty(helper, copying, work),
      });
      return verdict !== 'stop';
    },
    refuseStop: (pod) => refuseLossOfData(cluster, pod, databases),
  };
  await copyStopped(cluster, { ...copying, ...lastChecks }, work);
}

/** Copies volumes in use. Returns false, and stores nothing, unless they stay empty. */
async function copyIfEmpty(
  helper: Shell,
  copying: StoppingCopy,
  work: OperationContext,
): Promise<boolean> {
  const { claims, output, databases } = copying;
  const isEmpty = async () => (await lookForAnyFile(helper, claims, work)) === 'absent';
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
  const reason = refusalAmong(reasonsAgainstStop(facts, 'backup'));
  if (reason) throw new OrdinalError('ORD_BACKUP_STOP', reason.message, { action: reason.remedy });
}

/** A rollout that may only be slow gets some time to prove its template. */
async function obstacleToStop(
  cluster: OpenCluster,
  { set, member, claims }: ClaimUser,
  work: OperationContext,
): Promise<StopReason | undefined> {
  const { pod } = member;
  if (!pod) return undefined;
  const gate = new StopGate(cluster, 'backup', work);
  const ask = async () =>
    refusalAmong(await gate.review({ set, member: { ...member, pod }, claims }));
  const waiting = { signal: work.signal, timeoutMs: Math.min(timeoutOf(work), UNREADY_MS_MAX) };
  return (await poll(ask, (reason) => !reason?.isTransient, waiting)).last;
}
