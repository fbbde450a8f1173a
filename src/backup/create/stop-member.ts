// Stops a member by an eviction, within its quorum and PodDisruptionBudgets. The anti-affinity of a
// helper pod keeps its successor pending, so the member returns by itself if the command is killed.
import type { Pod } from '../../api/generated/types.ts';
import { namespaceOf, uidOf } from '../../api/meta/object.ts';
import {
  ignoring,
  isConflict,
  isNotFound,
  isTooManyRequests,
} from '../../api/meta/status-error.ts';
import type { StatusError } from '../../api/meta/status-error.ts';
import { type AnySet, HANDED_OVER } from '../../api/ordinal/any-set.ts';
import { podDisruptionBudgets, pods } from '../../api/resources.ts';
import { sleep, steadyMs, systemClock } from '../../base/clock.ts';
import { errorMessage, OrdinalError } from '../../base/errors.ts';
import { formatTime } from '../../base/pure/time.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import { untilSeen } from '../../client/until-seen.ts';
import type { Member } from '../../volume-copy/plan/member.ts';
import { OUTGOING } from '../../volume-copy/plan/placement.ts';
import { timeoutOf, type Work } from '../../volume-copy/work.ts';
import { runHook } from '../../workload/run-hook.ts';
import { listPods } from '../objects/list-pods.ts';
import { stopVerdict, works } from './plan-stop.ts';

/** The status of a budget follows the pods within seconds. */
const REFUSED_MS_MAX = 8000;
const REPORT_AFTER_MS = 3000;
const HOOK_RETRY_MS = 5000;

export function stoppableMember(
  cluster: OpenCluster,
  { set, member }: { readonly set: AnySet; readonly member: Member },
  work: Work,
) {
  const api = cluster.client.resource(pods);
  const name = { namespace: namespaceOf(set), name: member.name };
  const read = async () => await api.get(name).catch(ignoring(isNotFound));
  const isOutgoing = (pod: Pod | undefined) => !!pod && uidOf(pod) === uidOf(member.pod ?? {});
  const waiting = { signal: work.signal, timeoutMs: timeoutOf(work) };
  const mark = async (value: string | null) => {
    if (!isOutgoing(await read())) return;
    const body = { metadata: { uid: uidOf(member.pod ?? {}), labels: { [OUTGOING]: value } } };
    const isReplaced = (error: unknown) => isNotFound(error) || isConflict(error);
    await api.patch(name, { type: 'merge', body }).catch(ignoring(isReplaced));
  };
  const checkStillStopped = async () => {
    if (!(await read())?.spec?.nodeName) return;
    const message = `${member.name} started again while its volumes were being copied`;
    throw new OrdinalError('ORD_BACKUP_STOP', message, { action: 'run the backup again' });
  };
  // When the helper is gone, kube-scheduler takes up to five minutes to try the pending pod again.
  // A new pod is scheduled at once.
  const wakeSuccessor = async () => {
    const pod = await read();
    if (!pod || pod.spec?.nodeName || isOutgoing(pod)) return;
    await requestEviction(cluster, pod, { resourceVersion: pod.metadata.resourceVersion });
  };
  return {
    /** The mark exempts the present pod from the helper's anti-affinity. */
    async whileMarked(action: () => Promise<void>) {
      await mark('true');
      try {
        await action();
      } finally {
        await mark(null).catch(() => {});
        await wakeSuccessor().catch(() => {});
      }
    },
    async stop() {
      if (member.pod) await evict(cluster, { set, pod: member.pod }, work);
      const isGone = async () => (isOutgoing(await read()) ? undefined : true);
      await untilSeen(isGone, { ...waiting, what: `pod ${member.name} has stopped` });
      await checkStillStopped();
    },
    checkStillStopped,
    async awaitReturn() {
      if (!member.pod || !works(member.pod)) return;
      const isBack = async () => {
        const pod = await read();
        return pod && works(pod) ? true : undefined;
      };
      await untilSeen(isBack, { ...waiting, what: `pod ${member.name} is ready again` });
    },
  };
}

async function evict(
  cluster: OpenCluster,
  { set, pod: original }: { readonly set: AnySet; readonly pod: Pod },
  work: Work,
): Promise<void> {
  const { client } = cluster;
  const { namespace = '', name = '', uid } = original.metadata;
  const startMs = steadyMs(systemClock);
  let hopefulMs = startMs;
  let obstacle: string | undefined;
  let isReported = false;
  let hasHandedOver = false;
  const attempt = async () => {
    const all = await listPods(client, namespace);
    const pod = all.find((one) => uidOf(one) === uid);
    if (!pod) return true;
    const budgets = (await client.resource(podDisruptionBudgets).list({ namespace })).items;
    const verdict = stopVerdict({ set, pod, pods: all, budgets });
    obstacle = verdict.obstacle;
    if (!obstacle && verdict.mustHandOver && !hasHandedOver) {
      obstacle = await handOver(cluster, { set, pod }, work);
      hasHandedOver = obstacle === undefined;
      hopefulMs = steadyMs(systemClock);
    }
    obstacle ??= await requestEviction(cluster, pod);
    if (obstacle === undefined) return true;
    const nowMs = steadyMs(systemClock);
    if (!verdict.areOthersReady) hopefulMs = nowMs;
    if (nowMs - hopefulMs > REFUSED_MS_MAX) {
      const message = `cannot stop ${name} for the backup, although no other member is down: ${obstacle}`;
      const action = 'let the PodDisruptionBudget and minAvailable allow one member to be down';
      throw new OrdinalError('ORD_BACKUP_STOP', message, { action });
    }
    if (!isReported && nowMs - startMs > REPORT_AFTER_MS) {
      isReported = true;
      work.warn(`waiting to stop ${name}: ${obstacle}`);
    }
    return undefined;
  };
  const waiting = { signal: work.signal, timeoutMs: timeoutOf(work), reason: () => obstacle };
  await untilSeen(attempt, { ...waiting, what: `pod ${name} may be stopped` });
}

/** Returns the reason if the hook failed. */
async function handOver(
  { client, connection }: OpenCluster,
  { set, pod }: { readonly set: AnySet; readonly pod: Pod },
  work: Work,
): Promise<string | undefined> {
  const hook = set.spec?.hooks?.handOver;
  if (!hook) return undefined;
  const signal = AbortSignal.any([work.signal, AbortSignal.timeout(timeoutOf(work))]);
  try {
    await runHook(connection, { set, pod, hook }, signal);
    // The controller protects a leader from evictions until it has this mark.
    const { namespace = '', name = '', uid } = pod.metadata;
    const body = {
      metadata: { uid, annotations: { [HANDED_OVER]: formatTime(systemClock.now()) } },
    };
    await client.resource(pods).patch({ namespace, name }, { type: 'merge', body });
    return undefined;
  } catch (error) {
    await sleep(systemClock, HOOK_RETRY_MS, work.signal);
    return `its handOver hook failed: ${errorMessage(error)}`;
  }
}

/** Returns the reason if a PodDisruptionBudget forbids it. */
async function requestEviction(
  { client }: OpenCluster,
  pod: Pod,
  preconditions = {},
): Promise<string | undefined> {
  const { namespace = '', name = '', uid } = pod.metadata;
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { namespace, name },
    deleteOptions: { preconditions: { uid, ...preconditions } },
  };
  try {
    await client
      .resource(pods)
      .createSubresource({ namespace, name, subresource: 'eviction' }, eviction);
    return undefined;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    if (!isTooManyRequests(error) && !isConflict(error)) throw error;
    const { message, status } = error as StatusError;
    return status.details?.causes?.[0]?.message ?? message;
  }
}
