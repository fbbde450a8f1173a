// A Job with its pods and their counts, which is the input for all planning decisions.
import type { Job, JobSpec, Pod } from '../../../../core/api/generated/types.ts';
import { uidOf } from '../../../../core/api/meta/object.ts';
import { isActive } from '../../../../core/workload/plan/pod-state.ts';
import {
  indexSetOf,
  parseIndexSet,
  unionOf,
  countOf,
  hasIndex,
  type IndexSet,
} from './index-set.ts';
import {
  earlierFailures,
  endedMs,
  hasFailed,
  hasSucceeded,
  completionIndexOf,
  hasTrackingFinalizer,
} from './job-pod.ts';
import { judgeFailure } from './policies.ts';

export interface JobView {
  readonly job: Job;
  readonly spec: JobSpec;
  /** All pods that the Job controls. */
  readonly pods: readonly Pod[];
  readonly active: readonly Pod[];
  readonly nowMs: number;
  /** Pods that have ended but are not yet counted in the Job's status. */
  readonly newlyEnded: { readonly succeeded: readonly Pod[]; readonly failed: readonly Pod[] };
  /** The counts, including the newly finished pods. */
  readonly succeeded: number;
  readonly failed: number;
  /** Set only for indexed Jobs. */
  readonly indexes: IndexView | undefined;
}

export interface IndexView {
  readonly completions: number;
  readonly succeeded: IndexSet;
  /** Set only with `backoffLimitPerIndex`. */
  readonly failed: IndexSet | undefined;
  /**
   * For each index that awaits a replacement, its last failed pod, which carries the index's
   * failure count.
   */
  readonly lastFailed: ReadonlyMap<number, Pod>;
}

export function buildJobView(job: Job, pods: readonly Pod[], nowMs: number): JobView {
  const spec = job.spec ?? { template: {} };
  const active = pods.filter(isActive);
  const indexes = viewIndexes(job, spec, pods);
  const { succeeded: done = [], failed: lost = [] } = job.status?.uncountedTerminatedPods ?? {};
  const valid = pods.filter((pod) => hasTrackingFinalizer(pod) && isOfJob(pod, indexes));
  const newlyEnded = {
    succeeded: valid.filter((pod) => hasSucceeded(pod) && !done.includes(uidOf(pod))),
    failed: valid.filter((pod) => hasFailed(pod, spec) && !lost.includes(uidOf(pod))),
  };
  const counted = newlyEnded.failed.filter((pod) => judgeFailure(spec, pod).counts);
  const { succeeded = 0, failed = 0 } = job.status ?? {};
  return {
    job,
    spec,
    pods,
    active,
    nowMs,
    newlyEnded,
    succeeded: indexes
      ? countOf(indexes.succeeded)
      : succeeded + done.length + newlyEnded.succeeded.length,
    failed: failed + lost.length + counted.length,
    indexes,
  };
}

/** An indexed Job ignores pods without a valid index. */
export function isOfJob(pod: Pod, indexes: IndexView | undefined): boolean {
  return !indexes || (completionIndexOf(pod) ?? Infinity) < indexes.completions;
}

function viewIndexes(job: Job, spec: JobSpec, pods: readonly Pod[]): IndexView | undefined {
  if (spec.completionMode !== 'Indexed') return undefined;
  const { completions = 0, backoffLimitPerIndex } = spec;
  const indexesOf = (wanted: (pod: Pod) => boolean) =>
    indexSetOf(
      pods.flatMap((pod) => {
        const index = completionIndexOf(pod) ?? Infinity;
        return index < completions && hasTrackingFinalizer(pod) && wanted(pod) ? [index] : [];
      }),
    );
  const { completedIndexes, failedIndexes } = job.status ?? {};
  const before = parseIndexSet(completedIndexes, completions);
  const succeeded = unionOf(before, indexesOf(hasSucceeded));
  const none = { completions, succeeded, failed: undefined, lastFailed: new Map() };
  if (backoffLimitPerIndex === undefined) return none;
  const isLost = (pod: Pod) => hasFailed(pod, spec) && isIndexLost(pod, spec);
  const failed = unionOf(parseIndexSet(failedIndexes, completions), indexesOf(isLost));
  const over = unionOf(succeeded, failed, indexesOf(isActive));
  return { ...none, failed, lastFailed: lastFailedPods(pods, { spec, over }) };
}

/**
 * True if the pod's failure fails its index, through a FailIndex rule or by exceeding
 * `backoffLimitPerIndex`.
 */
function isIndexLost(pod: Pod, spec: JobSpec): boolean {
  const { action, counts } = judgeFailure(spec, pod);
  if (action === 'FailIndex') return true;
  return counts && earlierFailures(pod).counted >= (spec.backoffLimitPerIndex ?? Infinity);
}

function lastFailedPods(
  pods: readonly Pod[],
  { spec, over }: { spec: JobSpec; over: IndexSet },
): ReadonlyMap<number, Pod> {
  const last = new Map<number, Pod>();
  for (const pod of pods) {
    const index = completionIndexOf(pod);
    if (index === undefined || index >= (spec.completions ?? 0) || hasIndex(over, index)) continue;
    if (!hasTrackingFinalizer(pod) || !hasFailed(pod, spec)) continue;
    const other = last.get(index);
    if (!other || isLater(pod, other)) last.set(index, pod);
  }
  return last;
}

function isLater(pod: Pod, other: Pod): boolean {
  const failures = (one: Pod) => {
    const { counted, ignored } = earlierFailures(one);
    return counted + ignored;
  };
  return failures(other) <= failures(pod) && endedMs(pod) >= endedMs(other);
}
