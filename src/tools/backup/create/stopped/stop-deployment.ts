// Stops the Deployments that write to a PVC, by evictions. The anti-affinity of a helper pod keeps
// their new pods pending, so they return by themselves if the command is killed.
import type {
  Deployment,
  PersistentVolumeClaim,
  Pod,
} from '../../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  controllerOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { podDisruptionBudgets } from '../../../../core/api/resources.ts';
import { monotonicMs, systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { pollUntilDefined, poll } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { selectsPod } from '../../../stops/plan/other-members.ts';
import { evictPendingPod } from '../../../stops/request-eviction.ts';
import { StopGate } from '../../../stops/stop-gate.ts';
import { namedClaims, podsUsing } from '../../objects/claim-users.ts';
import { isTemporaryObject } from '../../objects/stored-objects.ts';
import { forbidsStopping, writesTo } from '../plan/stopping.ts';
import { markOutgoing, EVICTION_RETRY_MS_MAX, type StoppableWorkload } from './stop-member.ts';

interface Wanted {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly objects: readonly KubernetesObject[];
}

function deploymentsToStop({ claims, objects }: Wanted): Deployment[] {
  const using = objects
    .filter((object): object is Deployment => groupKindOf(object) === 'apps/Deployment')
    .filter(
      (deployment) =>
        namespaceOf(deployment) === namespaceOf(claims[0] ?? {}) &&
        !deployment.spec?.template.spec?.nodeName,
    )
    .filter(({ spec }) =>
      claims.some((claim) => namedClaims(spec?.template ?? {}).has(nameOf(claim))),
    );
  const writing = using.filter(({ spec }) => writesTo(claims, spec!.template));
  // If no Deployment writes, those that only read are returned. They have to stop too if the volume
  // allows no second mount.
  return writing.length > 0 ? writing : using;
}

/**
 * Returns a handle that stops the Deployments which write to the PVCs. Undefined if anything else
 * writes to the PVCs, or if the pods bypass the scheduler.
 */
export async function stoppableDeployments(
  cluster: OpenCluster,
  { claims, objects }: Wanted,
  work: OperationContext,
): Promise<StoppableWorkload | undefined> {
  const namespace = namespaceOf(claims[0] ?? {});
  const deployments = deploymentsToStop({ claims, objects });
  const isSelected = (pod: Pod) => deployments.some((deployment) => selectsPod(deployment, pod));
  const isOwn = (pod: Pod) => isSelected(pod) && controllerOf(pod)?.kind === 'ReplicaSet';
  const read = async () =>
    (await listPods(cluster.client, namespace)).filter((pod) => !isTemporaryObject(pod));
  const readUsers = async () =>
    podsUsing(claims, await read()).filter((pod) => isOwn(pod) || writesTo(claims, pod));
  const users = await readUsers();
  if (users.length === 0 || !users.every(isOwn)) return undefined;
  const title = deployments.map(titleOf).join(' and ');
  const waiting = { signal: work.signal, timeoutMs: timeoutOf(work) };
  const isStopped = async () => (await readUsers()).length === 0 || undefined;
  const wake = () =>
    read()
      .then((all) => wakePending(cluster, all.filter(isOwn)))
      .catch(() => {});
  const readyCount = (deployment: Deployment, pods: readonly Pod[]) =>
    Math.min(
      pods.filter((pod) => isOwn(pod) && isUp(pod) && selectsPod(deployment, pod)).length,
      deployment.spec?.replicas ?? 1,
    );
  let present: Pod[] = [];
  return {
    title,
    pods: users,
    blocks: deployments.map(({ spec }) => spec!.selector),
    async whileMarked(action) {
      present = (await read()).filter((pod) => isSelected(pod) && pod.spec?.nodeName);
      try {
        for (const pod of present) await markOutgoing(cluster, pod, true);
        await action();
      } finally {
        for (const pod of present) await markOutgoing(cluster, pod, false).catch(() => {});
        await wake();
      }
    },
    wake,
    async stop(onStop) {
      const pods = (await readUsers()).filter(isOwn);
      await awaitBudgets(cluster, { title, pods }, work);
      work.warn(`stopping ${title}, because the volumes cannot be copied while they are in use`);
      onStop();
      await evictAll(cluster, { title, pods }, work);
      await pollUntilDefined(isStopped, { ...waiting, what: `the pods of ${title} have stopped` });
    },
    async checkStillStopped() {
      if (await isStopped()) return;
      const message = `a pod started on the volumes of ${title} while they were being copied`;
      throw new OrdinalError('ORD_BACKUP_STOP', message, { action: 'run the backup again' });
    },
    async awaitReturn(signal = work.signal) {
      const isBack = async () => {
        const pods = await read();
        return (
          deployments.every(
            (deployment) => readyCount(deployment, pods) >= readyCount(deployment, present),
          ) || undefined
        );
      };
      const what = `the pods of ${title} are ready again`;
      await pollUntilDefined(isBack, { ...waiting, signal, what });
    },
  };
}

/**
 * Evicts the pending pods so that new ones replace them. After the helper pod is gone,
 * kube-scheduler would take up to five minutes to retry a pending pod.
 */
async function wakePending(cluster: OpenCluster, pods: readonly Pod[]): Promise<void> {
  for (const pod of pods.filter(({ spec }) => !spec?.nodeName))
    await evictPendingPod(cluster.client, pod);
}

interface Evictions {
  readonly title: string;
  readonly pods: readonly Pod[];
}

function cannotStop(title: string, obstacle: string): OrdinalError {
  const action = 'let its PodDisruptionBudget allow all its pods to be down, or use snapshots';
  return new OrdinalError('ORD_BACKUP_STOP', `cannot stop ${title}: ${obstacle}`, { action });
}

/**
 * Checks that the PodDisruptionBudgets allow evicting all pods. Otherwise the first pods would be
 * stopped for a copy that cannot happen.
 */
async function awaitBudgets(
  { client }: OpenCluster,
  { title, pods }: Evictions,
  { signal }: OperationContext,
) {
  if (pods.length < 2) return;
  const findRefusing = async () => {
    const { items } = await client
      .resource(podDisruptionBudgets)
      .list({ namespace: namespaceOf(pods[0]!) });
    return items.find((budget) => forbidsStopping(budget, pods));
  };
  const { last } = await poll(findRefusing, (budget) => !budget, {
    signal,
    timeoutMs: EVICTION_RETRY_MS_MAX,
  });
  if (last) throw cannotStop(title, `the PodDisruptionBudget ${nameOf(last)} does not allow it`);
}

async function evictAll(
  cluster: OpenCluster,
  { title, pods }: Evictions,
  work: OperationContext,
): Promise<void> {
  const gate = new StopGate(cluster, 'backup', work);
  for (const pod of pods) {
    const startMs = monotonicMs(systemClock);
    const attempt = async () => {
      const live = await listPods(cluster.client, namespaceOf(pod));
      const isThere = live.some((other) => uidOf(other) === uidOf(pod));
      const obstacle = isThere ? await gate.evict(pod) : undefined;
      if (obstacle === undefined) return true;
      if (monotonicMs(systemClock) - startMs < EVICTION_RETRY_MS_MAX) return undefined;
      throw cannotStop(title, obstacle);
    };
    const what = `pod ${nameOf(pod)} may be stopped`;
    await pollUntilDefined(attempt, { signal: work.signal, timeoutMs: timeoutOf(work), what });
  }
}
