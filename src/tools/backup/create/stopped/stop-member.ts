// Stops a member by an eviction, within its quorum and PodDisruptionBudgets. The anti-affinity of a
// helper pod keeps its successor pending, so the member returns by itself if the command is killed.
import type { LabelSelector, Pod } from '../../../../core/api/generated/types.ts';
import { namespaceOf, uidOf, nameOf } from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isNotFound,
  isNotFoundOrConflict,
} from '../../../../core/api/meta/status-error.ts';
import {
  type AnySet,
  HANDED_OVER_ANNOTATION,
  isDividedSet,
} from '../../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../../../core/api/ordinal/members.ts';
import { podDisruptionBudgets, pods } from '../../../../core/api/resources.ts';
import { monotonicMs, systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { OUTAGE_MS_MAX } from '../../../../core/client/outage.ts';
import { pollUntilDefined, poll } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { POD_NAME_LABEL, type MemberBlueprint } from '../../../../core/volume-copy/plan/member.ts';
import { OUTGOING_LABEL } from '../../../../core/volume-copy/plan/placement.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import {
  membersElsewhere,
  otherMembers,
  othersOf,
  UNREADY_MS_MAX,
} from '../../../stops/plan/other-members.ts';
import type { StopObjection } from '../../../stops/plan/stop-facts.ts';
import { evictPendingPod } from '../../../stops/request-eviction.ts';
import { StopGate } from '../../../stops/stop-gate.ts';
import { isRefusalFinal, unreadyObstacles, isReadyWithoutCrashLoop } from '../plan/stopping.ts';
import { LeaderChanged, type Leadership } from './leadership.ts';

/**
 * How long a refused eviction is retried even if the refusal looks final, because an operator may
 * still change its PodDisruptionBudget.
 */
export const EVICTION_RETRY_MS_MAX = 8000;
const REPORT_AFTER_MS = 3000;
/**
 * How often the scheduling of a pending member is triggered again. After an outage, the helper pod
 * may be removed late, or the scheduler may still see it.
 */
const WAKE_EVERY_MS = 20_000;

interface Stopping {
  readonly set: AnySet;
  readonly member: MemberBlueprint;
  readonly leadership: Leadership;
}

export interface StoppableWorkload {
  readonly title: string;
  /** The pods that will be stopped. */
  readonly pods: readonly Pod[];
  /** The labels of the pods that must not start during the copy. */
  readonly blocks: readonly LabelSelector[];
  /**
   * Runs `action` while the present pods have a label that exempts them from the helper's
   * anti-affinity.
   */
  whileMarked(action: () => Promise<void>): Promise<void>;
  /** Calls `onStop` when the downtime begins. */
  stop(onStop: () => void): Promise<void>;
  checkStillStopped(): Promise<void>;
  /** Lets the pods that the helper has kept pending be scheduled. It never fails. */
  wake(): Promise<void>;
  awaitReturn(signal?: AbortSignal): Promise<void>;
}

export async function markOutgoing({ client }: OpenCluster, pod: Pod, isOutgoing: boolean) {
  const { namespace = '', name = '', uid } = pod.metadata;
  const body = { metadata: { uid, labels: { [OUTGOING_LABEL]: isOutgoing ? 'true' : null } } };
  const api = client.resource(pods);
  const present = await api.get({ namespace, name }).catch(ignoring(isNotFound));
  if (present?.metadata.uid !== uid) return;
  await api
    .patch({ namespace, name }, { type: 'merge', body })
    .catch(ignoring(isNotFoundOrConflict));
}

export function stoppableMember(
  cluster: OpenCluster,
  { set, member, leadership }: Stopping,
  work: OperationContext,
): StoppableWorkload {
  const api = cluster.client.resource(pods);
  const name = { namespace: namespaceOf(set), name: member.name };
  const startMs = systemClock.now();
  const title = `pod ${name.namespace}/${name.name}`;
  const read = async () => await api.get(name).catch(ignoring(isNotFound));
  const isOutgoing = (pod: Pod | undefined) => !!pod && uidOf(pod) === uidOf(member.pod ?? {});
  const waiting = { signal: work.signal, timeoutMs: timeoutOf(work), isEager: true };
  const mark = async (isMarked: boolean) => {
    if (member.pod) await markOutgoing(cluster, member.pod, isMarked);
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
    await evictPendingPod(cluster.client, pod);
  };
  const wake = () => wakeSuccessor().catch(() => {});
  return {
    title,
    pods: member.pod ? [member.pod] : [],
    blocks: [{ matchLabels: { [POD_NAME_LABEL]: member.name } }],
    async whileMarked(action) {
      await mark(true);
      try {
        await action();
      } finally {
        await mark(false).catch(() => {});
        await wake();
      }
    },
    async stop(onStop) {
      if (member.pod) {
        await evict(cluster, { set, member, leadership }, work);
        work.warn(`stopping ${title} to copy its volumes`);
        onStop();
      }
      const isGone = async () => (isOutgoing(await read()) ? undefined : true);
      await pollUntilDefined(isGone, { ...waiting, what: `pod ${member.name} has stopped` });
      await checkStillStopped();
    },
    checkStillStopped,
    wake,
    async awaitReturn(signal = work.signal) {
      if (!member.pod || !isReadyWithoutCrashLoop(member.pod, startMs)) return;
      let wokenMs = monotonicMs(systemClock);
      const isBack = async () => {
        const pod = await read();
        if (isBlockedByAntiAffinity(pod) && monotonicMs(systemClock) - wokenMs > WAKE_EVERY_MS) {
          await wakeSuccessor();
          wokenMs = monotonicMs(systemClock);
        }
        return pod && isUp(pod) ? true : undefined;
      };
      const what = `pod ${member.name} is ready again`;
      await pollUntilDefined(isBack, { ...waiting, signal, what });
    },
  };
}

/** Why no wait would let the member of a set in several clusters stop. */
export async function obstacleInOtherClusters(
  { client }: OpenCluster,
  { set, member: { pod }, leadership }: Stopping,
): Promise<StopObjection | undefined> {
  if (!pod || !isDividedSet(set)) return undefined;
  const { items } = await client
    .resource(podDisruptionBudgets)
    .list({ namespace: namespaceOf(set) });
  const isLeader = leadership.leaders.includes(nameOf(pod));
  return membersElsewhere({ set, pod, isLeader, budgets: items });
}

/**
 * Waits briefly for the other members to become ready. Returns the unready members that still
 * prevent stopping this member.
 */
export async function awaitOtherMembers(
  { client }: OpenCluster,
  { set, member: { pod }, leadership }: Stopping,
  work: OperationContext,
): Promise<string[]> {
  if (!pod || runningOrdinalsOf(set).length < 2) return [];
  const namespace = namespaceOf(set);
  const isLeader = leadership.leaders.includes(nameOf(pod));
  let isReported = false;
  const look = async () => {
    const budgets = (await client.resource(podDisruptionBudgets).list({ namespace })).items;
    const view = { set, pod, isLeader, budgets, pods: await listPods(client, namespace) };
    const found = unreadyObstacles(view, systemClock.now());
    if (found.names.length > 0 && !found.isLasting && !isReported) {
      isReported = true;
      work.warn(`waiting to stop ${nameOf(pod)}: ${found.names.join(', ')} must be ready first`);
    }
    return found;
  };
  const waiting = { signal: work.signal, timeoutMs: Math.min(timeoutOf(work), UNREADY_MS_MAX) };
  return (await poll(look, ({ names, isLasting }) => names.length === 0 || isLasting, waiting)).last
    .names;
}

const isBlockedByAntiAffinity = (pod: Pod | undefined) =>
  pod?.status?.conditions?.some(({ message }) => message?.includes('existing pods anti-affinity'));

async function evict(
  cluster: OpenCluster,
  { set, member, leadership }: Stopping,
  work: OperationContext,
): Promise<void> {
  const { client } = cluster;
  const { namespace = '', name = '', uid } = member.pod?.metadata ?? {};
  const leads = leadership.leaders.includes(name);
  const startMs = monotonicMs(systemClock);
  let hopefulMs = startMs;
  let obstacle: string | undefined;
  let isReported = false;
  let isUnprotected = !leads;
  const gate = new StopGate(cluster, 'backup', work);
  const attempt = async () => {
    const all = await listPods(client, namespace);
    const pod = all.find((candidate) => uidOf(candidate) === uid);
    const isSteady = await leadership.isUnchanged(all);
    if (!pod && leads && !isSteady) throw new LeaderChanged(`${name} has ceased to be the leader`);
    if (!pod) return true;
    const budgets = (await client.resource(podDisruptionBudgets).list({ namespace })).items;
    const view = { set, pod, isLeader: leads, pods: all, budgets };
    const reason = otherMembers(view);
    obstacle = isSteady ? reason?.message : 'the application has no leader';
    if (!obstacle && !isUnprotected) {
      await liftProtection(cluster, set, pod);
      isUnprotected = true;
      hopefulMs = monotonicMs(systemClock);
      return undefined;
    }
    // A leader is evicted only if its pod is unchanged, because new labels may mean that it has
    // become a follower.
    const { resourceVersion } = pod.metadata;
    obstacle ??= await gate.evict(pod, leads ? { resourceVersion } : {});
    if (obstacle === undefined) return true;
    const nowMs = monotonicMs(systemClock);
    if (othersOf(view).unready.length > 0 || !isSteady) hopefulMs = nowMs;
    const isFinal = reason !== undefined || isRefusalFinal(view);
    if (nowMs - hopefulMs > (isFinal ? EVICTION_RETRY_MS_MAX : OUTAGE_MS_MAX)) {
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
  await pollUntilDefined(attempt, { ...waiting, what: `pod ${name} may be stopped` });
  if (leads) leadership.expectSuccessor();
}

/**
 * Marks the leader as handed over, because the controller protects it from eviction until then. The
 * `handOver` hook is not run: the old leader would follow its successor, and its copy would belong
 * to a later history than the other copies.
 */
async function liftProtection({ client }: OpenCluster, set: AnySet, pod: Pod): Promise<void> {
  if (!set.spec?.hooks?.handOver) return;
  const { namespace = '', name = '', uid } = pod.metadata;
  const annotations = { [HANDED_OVER_ANNOTATION]: formatTime(systemClock.now()) };
  const body = { metadata: { uid, annotations } };
  await client.resource(pods).patch({ namespace, name }, { type: 'merge', body });
}
