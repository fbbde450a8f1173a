// Copies the volumes of one pod without a snapshot: while it is stopped, or while it runs.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { keyOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { STOPS_FOR_BACKUP } from '../../../../core/api/ordinal/restore-blocker.ts';
import { monotonicMs, systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  mountAll,
  withHelper,
  type HelperRequest,
  type Shell,
} from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { runningUserOf } from '../../../../core/volume-copy/running-user.ts';
import { trySecondMount } from '../../../../core/volume-copy/second-mount.ts';
import { HelperLost } from '../../../../core/volume-copy/start-again.ts';
import { missingData } from '../../format/partial.ts';
import { mountRequestsOf, podsUsing, type ClaimUser } from '../../objects/claim-users.ts';
import { isTemporaryObject } from '../../objects/stored-objects.ts';
import { withHooks } from '../hooks/backup-hooks.ts';
import type { NamespaceBackup } from '../snapshots/backup-snapshots.ts';
import { checkExclusions } from '../writing/excluded-data.ts';
import { discardVolumes } from '../writing/write-volumes.ts';
import { awaitReturnOrReport, MemberDown } from './member-down.ts';
import type { StoppableWorkload } from './stop-member.ts';
import { watchFileChanges } from './watch-changes.ts';

export type DirectCopy = ClaimUser & Pick<NamespaceBackup, 'output' | 'hooks' | 'databases'>;

export interface StoppingCopy extends DirectCopy, Pick<NamespaceBackup, 'outages'> {
  readonly stoppable: StoppableWorkload;
}

/** What can still prevent a stop once the helper pod runs. */
export interface LastChecks {
  /** True if it has copied the volumes. It is not asked if they cannot be mounted twice. */
  readonly copyWithoutStop: (helper: Shell) => Promise<boolean>;
  readonly refuseStop: (pod: Pod) => Promise<void>;
}

function readerOf(cluster: OpenCluster, { member, claims, output }: DirectCopy): HelperRequest {
  // Caches the member's user, which can no longer be queried once the member has stopped.
  let user: ReturnType<typeof runningUserOf> | undefined;
  return {
    ...output.volumes.helper,
    namespace: namespaceOf(claims[0] ?? {}),
    member,
    placement: 'beside-member',
    volumes: mountAll(mountRequestsOf(claims), { readOnly: true }),
    findUser: () => (user ??= runningUserOf(cluster, member)),
  };
}

/**
 * Copies the volumes while the member still runs, so that less is left to copy once it stops. This
 * may take hours, so the helper pod does not block the member from restarting.
 */
export async function preCopyWhileRunning(
  cluster: OpenCluster,
  copying: DirectCopy,
  work: OperationContext,
): Promise<void> {
  const { member, claims, output } = copying;
  if (!output.volumes.copyAhead || !member.pod) return;
  await trySecondMount(claims, () =>
    withHelper(cluster, { request: readerOf(cluster, copying), work }, async (helper) => {
      await output.volumes.copyAhead?.(helper, { claims }, work);
    }),
  );
}

/** Keeps the copy even if the pods do not return, which it records in `outages`. */
export async function copyStopped(
  cluster: OpenCluster,
  copying: StoppingCopy & LastChecks,
  work: OperationContext,
): Promise<void> {
  const { stoppable, claims, hooks } = copying;
  const copyAndAwaitReturn = async () => {
    let stoppedMs: number | undefined;
    const onStop = () => (stoppedMs ??= monotonicMs(systemClock));
    try {
      await stoppable.whileMarked(() => stopAndCopy(cluster, { ...copying, onStop }, work));
    } finally {
      // If the backup is going to restart, it first waits for the stopped pods to return, so that
      // the next attempt finds the application running.
      const reason: unknown = work.signal.reason;
      if (reason instanceof HelperLost)
        await awaitReturnOrReport(copying, { ...work, signal: reason.signal });
    }
    if (stoppedMs === undefined) return;
    // As an error, it keeps a hook that fails in the unready pod from failing the copy.
    if (!(await awaitReturnOrReport(copying, work))) throw new MemberDown();
    work.warn(
      `the backup stopped ${stoppable.title} for ${((monotonicMs(systemClock) - stoppedMs) / 1000).toFixed(1)} s`,
    );
  };
  await withHooks(cluster, { claims, hooks, stopsPods: true, work }, copyAndAwaitReturn).catch(
    (error: unknown) => {
      if (!(error instanceof MemberDown)) throw error;
    },
  );
}

async function stopAndCopy(
  cluster: OpenCluster,
  copying: StoppingCopy & LastChecks & { readonly onStop: () => void },
  work: OperationContext,
): Promise<void> {
  const { stoppable, claims, output, databases } = copying;
  const reader = readerOf(cluster, copying);
  const stop = async () => {
    for (const pod of stoppable.pods) await copying.refuseStop(pod);
    await databases.keys.saveByStop(stoppable.pods, () => stoppable.stop(copying.onStop));
    return !(await warnOfWriters(cluster, copying, work));
  };
  const stopAndWrite = async (helper: Shell) => {
    await checkExclusions(helper, copying, work);
    if (output.volumes.stopAndWrite)
      return await output.volumes.stopAndWrite(helper, { claims, stop }, work);
    await output.volumes.write(helper, { claims, isStopped: await stop() }, work);
  };
  // An exclusive volume can be mounted only after the member has stopped, by a second helper.
  const stopAndMount = async () => {
    const isStopped = await stop();
    await withHelper(cluster, { request: reader, work }, async (helper) => {
      await output.volumes.write(helper, { claims, isStopped }, work);
      await checkExclusions(helper, copying, work);
    });
  };
  const copy = async ({ isExclusive }: { isExclusive: boolean }) => {
    const blocker = {
      ...reader,
      blocks: stoppable.blocks,
      annotations: { [STOPS_FOR_BACKUP]: output.backup },
      ...(isExclusive && { volumes: [] }),
    };
    await withHelper(cluster, { request: blocker, work }, async (helper) => {
      await output.volumes.check(helper, claims, work);
      if (!isExclusive && (await copying.copyWithoutStop(helper))) return;
      databases.onCopy(copying, 'stopped');
      await (isExclusive ? stopAndMount() : stopAndWrite(helper));
      await stoppable.checkStillStopped();
      await helper.end();
      await stoppable.wake();
    });
  };
  if (!(await trySecondMount(claims, () => copy({ isExclusive: false }))))
    await copy({ isExclusive: true });
}

/**
 * Copies volumes without stopping their pods. tar fails by itself if a file changes while it is
 * being read.
 */
export async function copyWhileInUse(
  cluster: OpenCluster,
  copying: DirectCopy,
  work: OperationContext,
): Promise<void> {
  const { claims, output, hooks } = copying;
  const isInUse = await warnOfWriters(cluster, copying, work);
  await copying.databases.saveKeys([copying]);
  copying.databases.onCopy(copying, 'running');
  await withHelper(cluster, { request: readerOf(cluster, copying), work }, async (helper) => {
    await checkExclusions(helper, copying, work);
    const isWatched = isInUse && !!output.volumes.copyAhead;
    if (isWatched) await output.volumes.copyAhead?.(helper, { claims }, work);
    await withHooks(cluster, { claims, hooks, work }, async () => {
      const hasChanged = isWatched ? await watchFileChanges(helper, claims) : undefined;
      await output.volumes.write(helper, { claims }, work);
      if (!(await hasChanged?.())) return;
      for (const key of claims.map(keyOf))
        output.leftOut.set(key, missingData.consistency(key, KEEPS_CHANGING));
    });
  });
}

const KEEPS_CHANGING =
  'its files changed while they were copied (use snapshots, or exclude those files; --allow-downtime stops its writers only if all of them are Deployments without a nodeName)';

/** Copies the volumes of running pods. Returns false, and stores nothing, if a file has changed. */
export async function copyIfUnchanged(
  cluster: OpenCluster,
  copying: DirectCopy,
  work: OperationContext,
): Promise<boolean> {
  const { claims, output, hooks } = copying;
  const writeWatched = async (helper: Shell) => {
    const hasChanged = await watchFileChanges(helper, claims);
    if (await hasChanged()) return false;
    try {
      await output.volumes.write(helper, { claims }, work);
    } catch (error) {
      const mayBeChange = error instanceof OrdinalError && error.code === 'ORD_VOLUME_DATA';
      if (!mayBeChange || !(await hasChanged())) throw error;
    }
    return !(await hasChanged());
  };
  const copyLive = async (helper: Shell) => {
    await checkExclusions(helper, copying, work);
    await output.volumes.copyAhead?.(helper, { claims }, work);
    return await withHooks(cluster, { claims, hooks, work }, () => writeWatched(helper));
  };
  const request = readerOf(cluster, copying);
  await copying.databases.saveKeys([copying]);
  let isCopied = false;
  await trySecondMount(claims, async () => {
    isCopied = await withHelper(cluster, { request, work }, copyLive);
  });
  if (isCopied) copying.databases.onCopy(copying, 'running');
  else await discardVolumes(output, claims);
  return isCopied;
}

/** Returns true if a pod uses one of the PVCs. */
export async function warnOfWriters(
  { client }: OpenCluster,
  { claims }: ClaimUser,
  { warn }: OperationContext,
) {
  const pods = await listPods(client, namespaceOf(claims[0] ?? {}));
  const others = pods.filter((pod: Pod) => !isTemporaryObject(pod));
  for (const claim of claims) {
    const [writer] = podsUsing([claim], others);
    if (!writer) continue;
    warn(
      `PVC ${keyOf(claim)} is copied while pod ${writer.metadata.name} uses it, so its files may not be from one moment`,
    );
  }
  return podsUsing(claims, others).length > 0;
}
