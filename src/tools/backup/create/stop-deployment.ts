// Stops the pods of a Deployment by evictions. As with a member of a set, the anti-affinity of a
// helper pod keeps their successors pending, so they return by themselves if the command is killed.
import type { Deployment, PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { matches } from '../../../core/api/meta/labels.ts';
import { controllerOf, keyOf, nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { steadyMs, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { untilSeen } from '../../../core/client/until-seen.ts';
import { timeoutOf, type Work } from '../../../core/volume-copy/work.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { namedClaims, podsUsing } from '../objects/claim-users.ts';
import { listPods } from '../objects/list-pods.ts';
import { groupKindOf, isOfBackup } from '../objects/stored-objects.ts';
import { works } from './plan-stop.ts';
import { markOutgoing, REFUSED_MS_MAX, requestEviction, type Stoppable } from './stop-member.ts';

interface Wanted {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly objects: readonly KubernetesObject[];
}

/** Undefined unless only the pods of one Deployment use the PVCs, and the scheduler places them. */
export async function stoppableDeployment(
  cluster: OpenCluster,
  { claims, objects }: Wanted,
  work: Work,
): Promise<Stoppable | undefined> {
  const namespace = namespaceOf(claims[0] ?? {});
  const deployment = objects
    .filter((one): one is Deployment => groupKindOf(one) === 'apps/Deployment')
    .filter((one) => namespaceOf(one) === namespace)
    .find(({ spec }) => claims.some((one) => namedClaims(spec?.template ?? {}).has(nameOf(one))));
  const selector = parsedSelector(deployment?.spec?.selector);
  if (!deployment?.spec || !selector || deployment.spec.template.spec?.nodeName) return undefined;
  const isSelected = ({ metadata }: Pod) => matches(selector, metadata.labels);
  const isOwn = (pod: Pod) => isSelected(pod) && controllerOf(pod)?.kind === 'ReplicaSet';
  const read = async () =>
    (await listPods(cluster.client, namespace)).filter((one) => !isOfBackup(one));
  const users = podsUsing(claims, await read());
  if (users.length === 0 || !users.every(isOwn)) return undefined;
  const title = `Deployment ${keyOf(deployment)}`;
  const waiting = { signal: work.signal, timeoutMs: timeoutOf(work) };
  const isStopped = async () => podsUsing(claims, await read()).length === 0 || undefined;
  const wake = () =>
    read()
      .then((all) => wakePending(cluster, all.filter(isOwn)))
      .catch(() => {});
  let readyCount = 0;
  return {
    blocks: deployment.spec.selector,
    async whileMarked(action) {
      const present = (await read()).filter((pod) => isSelected(pod) && pod.spec?.nodeName);
      readyCount = present.filter(isOwn).filter(works).length;
      try {
        for (const pod of present) await markOutgoing(cluster, pod, true);
        await action();
      } finally {
        for (const pod of present) await markOutgoing(cluster, pod, false).catch(() => {});
        await wake();
      }
    },
    wake,
    async stop() {
      work.warn(`stopping ${title}, because its volumes cannot be copied while it runs`);
      await evictAll(cluster, { title, pods: podsUsing(claims, await read()).filter(isOwn) }, work);
      await untilSeen(isStopped, { ...waiting, what: `the pods of ${title} have stopped` });
    },
    async checkStillStopped() {
      if (await isStopped()) return;
      const message = `a pod started on the volumes of ${title} while they were being copied`;
      throw new OrdinalError('ORD_BACKUP_STOP', message, { action: 'run the backup again' });
    },
    async awaitReturn(signal = work.signal) {
      const wanted = Math.min(readyCount, deployment.spec?.replicas ?? 1);
      const isBack = async () =>
        (await read()).filter(isOwn).filter(works).length >= wanted || undefined;
      await untilSeen(isBack, { ...waiting, signal, what: `${title} is ready again` });
    },
  };
}

/** When the helper is gone, kube-scheduler takes up to five minutes to try a pending pod again. */
async function wakePending(cluster: OpenCluster, pods: readonly Pod[]): Promise<void> {
  for (const pod of pods.filter(({ spec }) => !spec?.nodeName))
    await requestEviction(cluster, pod, { resourceVersion: pod.metadata.resourceVersion });
}

async function evictAll(
  cluster: OpenCluster,
  { title, pods }: { readonly title: string; readonly pods: readonly Pod[] },
  work: Work,
): Promise<void> {
  for (const pod of pods) {
    const startMs = steadyMs(systemClock);
    const attempt = async () => {
      const live = await listPods(cluster.client, namespaceOf(pod));
      const isThere = live.some((one) => uidOf(one) === uidOf(pod));
      const obstacle = isThere ? await requestEviction(cluster, pod) : undefined;
      if (obstacle === undefined) return true;
      if (steadyMs(systemClock) - startMs < REFUSED_MS_MAX) return undefined;
      const action = 'let its PodDisruptionBudget allow all its pods to be down, or use snapshots';
      throw new OrdinalError('ORD_BACKUP_STOP', `cannot stop ${title}: ${obstacle}`, { action });
    };
    const what = `pod ${nameOf(pod)} may be stopped`;
    await untilSeen(attempt, { signal: work.signal, timeoutMs: timeoutOf(work), what });
  }
}
