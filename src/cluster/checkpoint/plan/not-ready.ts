// Marks the pods and workloads of a checkpoint as not ready. No container is running when a cluster
// starts from a checkpoint, so a test that waits for readiness would otherwise continue too early.
import type { Pod } from '../../../core/api/generated/types.ts';
import { setCondition } from '../../../core/api/meta/conditions.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';

/** Returns the pod marked as not ready, or undefined if it was not ready anyway. */
export function podMarkedNotReady(pod: Pod, now: string): Pod | undefined {
  const isReadiness = ({ type }: { type: string }) =>
    type === 'Ready' || type === 'ContainersReady';
  const { conditions = [], containerStatuses = [] } = pod.status ?? {};
  const ready = conditions.filter(
    (condition) => isReadiness(condition) && condition.status === 'True',
  );
  if (ready.length === 0) return undefined;
  const status = {
    ...pod.status,
    conditions: ready.reduce(
      (all, { type }) => [
        ...setCondition(all, { type, status: 'False', reason: 'ContainersNotReady' }, now),
      ],
      conditions,
    ),
    containerStatuses: containerStatuses.map((containerStatus) => ({
      ...containerStatus,
      ready: false,
    })),
  };
  return { ...pod, status };
}

type Workload = KubernetesObject & {
  readonly status?: Readonly<Record<string, unknown>> & {
    conditions?: readonly { type: string }[];
  };
};

const READY_COUNTS = ['readyReplicas', 'availableReplicas', 'numberReady', 'numberAvailable'];

/**
 * Returns the workload with its ready counts set to zero and without its Available and Ready
 * conditions, which its controller will set again. Undefined if the workload has no ready pods.
 */
export function workloadNotReady(workload: Workload): Workload | undefined {
  const { status = {} } = workload;
  const counts = READY_COUNTS.filter((name) => Number(status[name]) > 0);
  if (counts.length === 0) return undefined;
  const conditions = status.conditions?.filter(
    ({ type }) => type !== 'Available' && type !== 'Ready',
  );
  const zeros = Object.fromEntries(counts.map((name) => [name, 0]));
  return { ...workload, status: { ...status, ...zeros, ...(conditions && { conditions }) } };
}
