// Which pods a job starts and which it ends.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import { inDeletionOrder } from '../../../../core/workload/plan/deletion-order.ts';
import { isStillTerminating } from '../../../../core/workload/plan/pod-state.ts';
import { firstMissing, indexSetOf, unionOf } from './index-set.ts';
import { completionIndexOf, replacesOnlyEndedPods } from './job-pod.ts';
import type { IndexView, JobView } from './job-view.ts';
import { newPod } from './new-pod.ts';
import {
  remainingIndexBackoffMs,
  remainingBackoffMs,
  type ConsecutiveFailures,
} from './pod-backoff.ts';

/** The most pods that one sync creates or deletes. */
const BURST_MAX = 500;

export interface PodPlan {
  readonly create: readonly Pod[];
  readonly remove: readonly Pod[];
  /** The remaining backoff before more pods may start, if any. */
  readonly waitMs: number | undefined;
}

const NOTHING: PodPlan = { create: [], remove: [], waitMs: undefined };

/**
 * Plans the pods to create and delete for a Job that has not succeeded or failed yet. `failures`
 * are the Job's pod failures since its last successful pod.
 */
export function planPods(view: JobView, failures: ConsecutiveFailures): PodPlan {
  const { job, spec, active, nowMs } = view;
  if (isTerminating(job)) return NOTHING;
  if (spec.suspend) return { ...NOTHING, remove: active };
  const wanted = wantedPods(view);
  const remove = surplusPods(view, Math.max(active.length - wanted, 0));
  if (remove.length > 0) return { ...NOTHING, remove: remove.slice(0, BURST_MAX) };
  const going = replacesOnlyEndedPods(spec) ? view.pods.filter(isStillTerminating).length : 0;
  const missing = Math.min(wanted - going - active.length, BURST_MAX);
  if (missing <= 0) return NOTHING;
  const waitMs = spec.backoffLimitPerIndex === undefined ? remainingBackoffMs(failures, nowMs) : 0;
  if (waitMs > 0) return { ...NOTHING, waitMs };
  if (view.indexes) return planIndexes(view, view.indexes, missing);
  const pod = newPod(job);
  return { ...NOTHING, create: Array.from({ length: missing }, () => pod) };
}

/** How many pods are to run now. */
function wantedPods({ spec, active, succeeded }: JobView): number {
  const { completions, parallelism = 1 } = spec;
  // Without `completions`, one success completes the Job once the other pods have finished.
  if (completions === undefined) return succeeded > 0 ? active.length : parallelism;
  return Math.min(Math.max(completions - succeeded, 0), parallelism);
}

/**
 * Selects at least `least` pods to delete. Pods with a duplicate or invalid index are always
 * included.
 */
function surplusPods({ active, indexes }: JobView, least: number): readonly Pod[] {
  const ordered = inDeletionOrder(active, {});
  if (!indexes) return ordered.slice(0, least);
  const kept = new Set<number>();
  const isKept = (pod: Pod) => {
    const index = completionIndexOf(pod);
    if (index === undefined || index >= indexes.completions || kept.has(index)) return false;
    kept.add(index);
    return true;
  };
  // The pods are in deletion order, so keep the last pod of each index.
  const unique = new Set(ordered.toReversed().filter(isKept));
  const others = ordered.filter((pod) => !unique.has(pod));
  const more = Math.max(least - others.length, 0);
  return [...others, ...ordered.filter((pod) => unique.has(pod)).slice(0, more)];
}

function planIndexes(view: JobView, indexes: IndexView, count: number): PodPlan {
  const { job, spec, nowMs } = view;
  const { completions, succeeded, failed = [], lastFailed } = indexes;
  const busy = replacesOnlyEndedPods(spec)
    ? [...view.active, ...view.pods.filter(isStillTerminating)]
    : view.active;
  const taken = unionOf(
    succeeded,
    failed,
    indexSetOf(busy.flatMap((pod) => completionIndexOf(pod) ?? [])),
  );
  const wanted = firstMissing(taken, { count, completions }).map((index) => {
    const previous = lastFailed.get(index);
    return { index, previous, waitMs: remainingIndexBackoffMs(previous, nowMs) };
  });
  const due = wanted.filter(({ waitMs }) => waitMs === 0);
  const create = due.map(({ index, previous }) => newPod(job, { index, previous }));
  const waits = wanted.map(({ waitMs }) => waitMs).filter((waitMs) => waitMs > 0);
  return { ...NOTHING, create, waitMs: waits.length > 0 ? Math.min(...waits) : undefined };
}
