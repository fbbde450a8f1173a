// In a copy of a cluster no container runs at first. Its objects must say so, or a test that waits
// for readiness would continue before anything has started.
import type { Pod } from '../../../core/api/generated/types.ts';
import { setCondition } from '../../../core/api/meta/conditions.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';

/** Undefined for a pod that was not ready. */
export function podNotReady(pod: Pod, now: string): Pod | undefined {
  const isReadiness = ({ type }: { type: string }) =>
    type === 'Ready' || type === 'ContainersReady';
  const { conditions = [], containerStatuses = [] } = pod.status ?? {};
  const ready = conditions.filter((one) => isReadiness(one) && one.status === 'True');
  if (ready.length === 0) return undefined;
  const status = {
    ...pod.status,
    conditions: ready.reduce(
      (all, { type }) => [
        ...setCondition(all, { type, status: 'False', reason: 'ContainersNotReady' }, now),
      ],
      conditions,
    ),
    containerStatuses: containerStatuses.map((one) => ({ ...one, ready: false })),
  };
  return { ...pod, status };
}

type Workload = KubernetesObject & {
  readonly status?: Readonly<Record<string, unknown>> & {
    conditions?: readonly { type: string }[];
  };
};

const READY_COUNTS = ['readyReplicas', 'availableReplicas', 'numberReady', 'numberAvailable'];

/** Undefined for a workload without ready pods. Its controller writes the conditions again. */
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
