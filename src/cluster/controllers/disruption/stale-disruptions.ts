// Resets the DisruptionTarget condition of a pod that was not deleted within two minutes.
import { TERMINATION_BY_KUBELET } from '../../../core/api/core/node/node-shutdown.ts';
import type { Pod, PodCondition } from '../../../core/api/generated/types.ts';
import { findCondition, setCondition } from '../../../core/api/meta/conditions.ts';
import { isTerminating, keyOf, splitKey } from '../../../core/api/meta/object.ts';
import { pods } from '../../../core/api/resources.ts';
import { formatTime, isFutureTime, parseTime } from '../../../core/base/pure/time.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import type { Informer } from '../../../core/client/informer.ts';
import { watchMapped } from '../../../core/client/watches.ts';

const TIMEOUT_MS = 120_000;

export function createStaleDisruptionCleaner(
  context: ControllerContext,
  informer: Informer<Pod>,
): Runnable {
  const { client, clock, logger, metrics } = context;
  return createController({
    name: 'disruption-stale',
    clock,
    logger,
    metrics,
    watches: [watchMapped(informer, (pod) => (staleAtMs(pod) === undefined ? [] : [keyOf(pod)]))],
    workers: 1,
    async reconcile(key) {
      const pod = informer.lister.get(splitKey(key));
      const dueMs = pod && staleAtMs(pod);
      if (pod === undefined || dueMs === undefined) return {};
      const nowMs = clock.now();
      if (dueMs > nowMs && !isFutureTime(dueMs - TIMEOUT_MS, nowMs))
        return { requeueAfterMs: dueMs - nowMs };
      const condition: PodCondition = {
        type: 'DisruptionTarget',
        status: 'False',
        observedGeneration: pod.metadata.generation,
      };
      const conditions = [...setCondition(pod.status?.conditions, condition, formatTime(nowMs))];
      await client.resource(pods).updateStatus({ ...pod, status: { ...pod.status, conditions } });
      return {};
    },
  });
}

/** When the pod's DisruptionTarget condition becomes stale, in milliseconds. */
function staleAtMs(pod: Pod): number | undefined {
  const condition = findCondition(pod.status?.conditions, 'DisruptionTarget');
  const { phase } = pod.status ?? {};
  // A condition from the kubelet never becomes stale, because termination may take any time.
  if (condition?.status !== 'True' || condition.reason === TERMINATION_BY_KUBELET) return undefined;
  if (isTerminating(pod) || phase === 'Succeeded' || phase === 'Failed') return undefined;
  return (parseTime(condition.lastTransitionTime) ?? 0) + TIMEOUT_MS;
}
