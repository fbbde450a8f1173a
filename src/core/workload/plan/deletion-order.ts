// Orders interchangeable pods for a scale-down, the least useful ones first.
import type { Pod } from '../../api/generated/types.ts';
import { uidOf } from '../../api/meta/object.ts';
import { parseTime } from '../../base/pure/time.ts';
import { isAvailable, isReady, readySinceMs } from './pod-state.ts';

const PHASES = ['Pending', 'Unknown', 'Running'];
const COST_ANNOTATION = 'controller.kubernetes.io/pod-deletion-cost';
const COST = /^(0|-?[1-9][0-9]*)$/;
const COST_MAX = 2 ** 31 - 1;

export interface DeletionContext {
  /**
   * The current time. If it is absent, pod ages are compared to the second instead of on a
   * logarithmic scale.
   */
  readonly nowMs?: number | undefined;
  /** The owner's minReadySeconds; used only with `nowMs`. */
  readonly minReadySeconds?: number | undefined;
  /** Counts related pods on the same node. Pods on crowded nodes are deleted first. */
  readonly neighbours?: (pod: Pod) => number;
}

/** Sorts pods in the order in which they should be deleted. */
export function inDeletionOrder(pods: readonly Pod[], context: DeletionContext): Pod[] {
  return pods.toSorted((left, right) => {
    for (const compare of ORDER) {
      const order = compare(left, right, context);
      if (order !== 0 && !Number.isNaN(order)) return order;
    }
    return 0;
  });
}

type Compare = (left: Pod, right: Pod, context: DeletionContext) => number;

const by =
  (value: (pod: Pod, context: DeletionContext) => number): Compare =>
  (left, right, context) =>
    value(left, context) - value(right, context);

const ORDER: readonly Compare[] = [
  by((pod) => (isAssigned(pod) ? 1 : 0)),
  by((pod) => PHASES.indexOf(pod.status?.phase ?? 'Pending')),
  by((pod) => (isReady(pod) ? 1 : 0)),
  by(deletionCost),
  // Delete unavailable pods before available ones. Upstream lacks this criterion, and so can leave
  // a Deployment with too few available pods.
  by((pod, { nowMs, minReadySeconds = 0 }) =>
    nowMs !== undefined && isAvailable(pod, { minReadySeconds, nowMs }) ? 1 : 0,
  ),
  by((pod, { neighbours }) => -(neighbours?.(pod) ?? 0)),
  (left, right, { nowMs }) =>
    isReady(left) && isReady(right)
      ? byAge(left, right, { nowMs, sinceMs: (pod) => readySinceMs(pod) })
      : 0,
  by((pod) => -mostRestarts(pod.status?.containerStatuses)),
  by((pod) => -mostRestarts(sidecarsOf(pod))),
  (left, right, { nowMs }) =>
    byAge(left, right, { nowMs, sinceMs: (pod) => parseTime(pod.metadata.creationTimestamp) }),
];

function isAssigned(pod: Pod): boolean {
  return (pod.spec?.nodeName ?? '') !== '';
}

function deletionCost(pod: Pod): number {
  const text = pod.metadata.annotations?.[COST_ANNOTATION] ?? '0';
  const cost = COST.test(text) ? Number(text) : 0;
  return Math.abs(cost) > COST_MAX ? 0 : cost;
}

/**
 * Orders younger pods first, on a logarithmic scale. Pods of similar age get a pseudo-random order,
 * so that a scale-down does not always remove the newest ones.
 */
function byAge(
  left: Pod,
  right: Pod,
  { nowMs, sinceMs }: { nowMs: number | undefined; sinceMs: (pod: Pod) => number | undefined },
): number {
  const a = sinceMs(left);
  const b = sinceMs(right);
  if (a === b) return 0;
  if (a === undefined || b === undefined) return a === undefined ? -1 : 1;
  if (nowMs === undefined) return b - a;
  const order = magnitude(nowMs - a) - magnitude(nowMs - b);
  return order === 0 ? (uidOf(left) < uidOf(right) ? -1 : 1) : order;
}

/** The base-2 logarithm of an age in nanoseconds, which is upstream's unit, rounded down. */
function magnitude(ageMs: number): number {
  return ageMs > 0 ? Math.floor(Math.log2(ageMs * 1e6)) : -1;
}

type Statuses = readonly { restartCount?: number | undefined }[] | undefined;

function mostRestarts(statuses: Statuses): number {
  return Math.max(0, ...(statuses ?? []).map(({ restartCount }) => restartCount ?? 0));
}

function sidecarsOf({ spec, status }: Pod): Statuses {
  const sidecars = (spec?.initContainers ?? []).filter(
    ({ restartPolicy }) => restartPolicy === 'Always',
  );
  const names = new Set(sidecars.map(({ name }) => name));
  return status?.initContainerStatuses?.filter(({ name }) => names.has(name));
}
