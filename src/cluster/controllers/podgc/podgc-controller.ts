// Deletes the pods that no kubelet will clean up: pods on deleted or out-of-service nodes,
// terminating pods that were never scheduled, and the oldest terminated pods beyond the limit
// (SS-946, SS-947, SS-950).
import type { Pod, PodCondition, PodStatus } from '../../../core/api/generated/types.ts';
import { setCondition } from '../../../core/api/meta/conditions.ts';
import { namespacedName, uidOf } from '../../../core/api/meta/object.ts';
import { isNotFound, isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import { nodes, pods } from '../../../core/api/resources.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { Client } from '../../../core/client/client.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { garbagePods, missingNodes, type GarbagePod } from './plan/garbage-pods.ts';

const PERIOD_MS = 20_000;
/** How long a node must be missing before its pods are deleted. */
const QUARANTINE_MS = 40_000;
/** Upstream's `--terminated-pod-gc-threshold`. */
const ENDED_PODS_MAX = 12_500;
/** The only queue key, because each sync covers all pods. */
const PASS = 'all';

export function createPodGcController(context: ControllerContext): Runnable {
  const { client, informers, clock } = context;
  const podInformer = informers.informer(pods);
  const nodeInformer = informers.informer(nodes);
  const nodeOf = (name: string) => nodeInformer.lister.get({ name });
  /** When each node was first found to be missing, in milliseconds. */
  const missingSince = new Map<string, number>();

  const findGoneNodes = async (missing: ReadonlySet<string>): Promise<Set<string>> => {
    for (const name of missingSince.keys()) if (!missing.has(name)) missingSince.delete(name);
    const gone = new Set<string>();
    for (const name of missing) {
      const sinceMs = missingSince.get(name) ?? monotonicMs(clock);
      missingSince.set(name, sinceMs);
      const isDue = monotonicMs(clock) - sinceMs >= QUARANTINE_MS;
      if (isDue && (await isGone(client, name))) gone.add(name);
    }
    return gone;
  };

  const controller = createController({
    ...context,
    name: 'pod-garbage-collector',
    informers: [podInformer, nodeInformer],
    workers: 1,
    async reconcile() {
      const all = podInformer.lister.list();
      const goneNodes = await findGoneNodes(missingNodes({ pods: all, nodeOf }));
      const question = { pods: all, nodeOf, goneNodes, endedMax: ENDED_PODS_MAX };
      for (const garbage of garbagePods(question)) {
        await removePod(client, garbage, formatTime(clock.now()));
      }
      return { requeueAfterMs: PERIOD_MS };
    },
  });
  return {
    async start() {
      await controller.start();
      controller.enqueue(PASS);
    },
    stop: () => controller.stop(),
  };
}

/** Confirms with a live read that the node is deleted, because the cache may be stale. */
async function isGone(client: Client, name: string): Promise<boolean> {
  try {
    await client.resource(nodes).get({ name });
    return false;
  } catch (error) {
    if (isNotFound(error)) return true;
    throw error;
  }
}

/**
 * Sets the pod's phase to Failed unless it has ended, and deletes it. Succeeds also if the pod was
 * deleted or changed meanwhile.
 */
async function removePod(
  client: Client,
  { pod, isOrphan }: GarbagePod,
  now: string,
): Promise<void> {
  const api = client.resource(pods);
  const hasEnded = pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed';
  try {
    // No kubelet is left to report the final phase.
    if (!hasEnded) await api.updateStatus({ ...pod, status: failed(pod, { isOrphan, now }) });
    const name = namespacedName(pod);
    const preconditions = { uid: uidOf(pod) };
    await api.delete(name, { gracePeriodSeconds: 0, preconditions });
  } catch (error) {
    if (!isNotFoundOrConflict(error)) throw error;
  }
}

/** SS-946: the status of a pod that does not run any more, with the reason of its end. */
function failed(
  { metadata, status }: Pod,
  { isOrphan, now }: { isOrphan: boolean; now: string },
): PodStatus {
  const observedGeneration = metadata.generation;
  const ended = { ...status, phase: 'Failed', observedGeneration };
  if (!isOrphan) return ended;
  const condition: PodCondition = {
    type: 'DisruptionTarget',
    status: 'True',
    reason: 'DeletionByPodGC',
    message: 'PodGC: node no longer exists',
    observedGeneration,
  };
  return { ...ended, conditions: [...setCondition(status?.conditions, condition, now)] };
}
