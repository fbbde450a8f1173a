// Counts each finished pod exactly once, even across failures: its UID is written to the status,
// then its finalizer is removed, and then the UID is replaced by a count.
import type { Job, JobCondition, JobStatus, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition, isConditionTrue } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, uidOf } from '../../../../core/api/meta/object.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { isStillTerminating, isReady } from '../../../../core/workload/plan/pod-state.ts';
import { countOf, formatIndexSet, hasIndex, parseIndexSet } from './index-set.ts';
import { COMPLETED, type JobOutcome } from './job-outcome.ts';
import { hasFailed, hasSucceeded, completionIndexOf, hasTrackingFinalizer } from './job-pod.ts';
import { isOfJob, type JobView } from './job-view.ts';
import { judgeFailure } from './policies.ts';

/**
 * The maximum number of uncounted pod UIDs in one status. The next sync handles the remaining pods.
 */
const UNCOUNTED_MAX = 500;

/** The pod creations and deletions that succeeded. */
export interface AppliedPodChanges {
  readonly created: number;
  readonly removed: readonly Pod[];
}

export interface JobAccounting {
  readonly status: JobStatus;
  /** Pods that are recorded in the status, so that their finalizer can be removed. */
  readonly release: readonly Pod[];
  readonly outcome: JobOutcome | undefined;
  /** True if more pods have ended than one status update can record. */
  readonly isFull: boolean;
}

/**
 * Computes the Job's status after this sync's pod creations and deletions (`done`). `outcome` is
 * the outcome that was determined before them.
 */
export function accountForPods(
  view: JobView,
  { outcome: before, done }: { outcome: JobOutcome | undefined; done: AppliedPodChanges },
): JobAccounting {
  const { job, nowMs } = view;
  const outcome = before ?? (isComplete(view, done) ? COMPLETED : undefined);
  const present = statusWithPodsCounted(job.status ?? {}, view.pods);
  const { ended, release, isFull } = endedPods(view, present, outcome);
  const times = outcome || isTerminating(job) ? startedStatus(view) : suspendedStatus(view);
  const conditions = times.conditions ?? [];
  const status: JobStatus = {
    ...present,
    ...times,
    ...podCounts(view, done),
    uncountedTerminatedPods: ended,
    ...indexCounts(view),
    conditions: outcome ? withTarget(conditions, outcome, nowMs) : conditions,
  };
  return { status, release, outcome, isFull };
}

function isComplete(
  { spec, active, succeeded }: JobView,
  { created, removed }: AppliedPodChanges,
): boolean {
  const isIdle = active.length + created - removed.length === 0;
  return isIdle && (spec.completions === undefined ? succeeded > 0 : succeeded >= spec.completions);
}

function podCounts({ active, pods }: JobView, { created, removed }: AppliedPodChanges): JobStatus {
  return {
    active: active.length + created - removed.length,
    ready: active.filter(isReady).length - removed.filter(isReady).length,
    terminating: pods.filter(isStillTerminating).length + removed.length,
  };
}

function indexCounts({ indexes }: JobView): JobStatus {
  if (!indexes) return {};
  const { succeeded, failed } = indexes;
  return {
    succeeded: countOf(succeeded),
    completedIndexes: formatIndexSet(succeeded),
    ...(failed ? { failedIndexes: formatIndexSet(failed) } : {}),
  };
}

interface Ended {
  readonly succeeded: readonly string[];
  readonly failed: readonly string[];
}

/** The uncounted UIDs, and the pods whose finalizer can then be removed. */
function endedPods(view: JobView, status: JobStatus, outcome: JobOutcome | undefined) {
  const { spec, indexes } = view;
  const before = parseIndexSet(view.job.status?.completedIndexes, indexes?.completions ?? 0);
  const ended = {
    succeeded: [...(status.uncountedTerminatedPods?.succeeded ?? [])],
    failed: [...(status.uncountedTerminatedPods?.failed ?? [])],
  };
  const release: Pod[] = [];
  let newIndexes = 0;
  let isFull = false;
  for (const pod of view.pods) {
    if (!hasTrackingFinalizer(pod) || !mayGo(pod, view, outcome)) continue;
    release.push(pod);
    const uid = uidOf(pod);
    if (hasSucceeded(pod) && !ended.failed.includes(uid)) {
      // An Indexed Job counts successes by its list of completed indexes, not by pod UID.
      if (indexes)
        newIndexes +=
          isOfJob(pod, indexes) && !hasIndex(before, completionIndexOf(pod) ?? 0) ? 1 : 0;
      else if (!ended.succeeded.includes(uid)) ended.succeeded.push(uid);
    } else if (hasFailed(pod, spec) || outcome?.succeeds === false) {
      const counts = isOfJob(pod, indexes) && judgeFailure(spec, pod).counts;
      if (counts && !ended.failed.includes(uid)) ended.failed.push(uid);
    }
    isFull = newIndexes + ended.succeeded.length + ended.failed.length >= UNCOUNTED_MAX;
    if (isFull) break;
  }
  return { ended: withoutEmpty(ended), release, isFull };
}

function withoutEmpty({ succeeded, failed }: Ended) {
  return {
    ...(succeeded.length > 0 ? { succeeded: [...succeeded] } : {}),
    ...(failed.length > 0 ? { failed: [...failed] } : {}),
  };
}

/**
 * True if the pod's tracking finalizer may be removed. The last failed pod of an index keeps it
 * until the pod is replaced, because that pod stores the index's failure count.
 */
function mayGo(pod: Pod, view: JobView, outcome: JobOutcome | undefined): boolean {
  if (isTerminating(view.job) || outcome || hasSucceeded(pod)) return true;
  if (!hasFailed(pod, view.spec)) return false;
  const index = completionIndexOf(pod);
  return index === undefined || view.indexes?.lastFailed.get(index) !== pod;
}

/** Moves UIDs into the counts once their pods are deleted or have lost the finalizer. */
export function statusWithPodsCounted(status: JobStatus, pods: readonly Pod[]): JobStatus {
  const tracked = new Set(pods.filter(hasTrackingFinalizer).map(uidOf));
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  const left = {
    succeeded: succeeded.filter((uid) => tracked.has(uid)),
    failed: failed.filter((uid) => tracked.has(uid)),
  };
  return {
    ...status,
    succeeded: (status.succeeded ?? 0) + succeeded.length - left.succeeded.length,
    failed: (status.failed ?? 0) + failed.length - left.failed.length,
    uncountedTerminatedPods: withoutEmpty(left),
  };
}

/** Adds the Complete or Failed condition, once all pods are counted and none is terminating. */
export function endedStatus(
  status: JobStatus,
  { outcome, isFull }: JobAccounting,
  nowMs: number,
): JobStatus {
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  const isBusy = succeeded.length + failed.length + (status.terminating ?? 0) > 0;
  if (!outcome || isFull || isBusy) return status;
  const type = outcome.succeeds ? 'Complete' : 'Failed';
  const conditions = state(status.conditions ?? [], { ...outcome, type, status: 'True' }, nowMs);
  return {
    ...status,
    conditions,
    ...(outcome.succeeds ? { completionTime: formatTime(nowMs) } : {}),
  };
}

/** Adds the interim condition SuccessCriteriaMet or FailureTarget. */
function withTarget(
  conditions: JobCondition[],
  outcome: JobOutcome,
  nowMs: number,
): JobCondition[] {
  const type = outcome.succeeds ? 'SuccessCriteriaMet' : 'FailureTarget';
  if (isConditionTrue(conditions, type)) return conditions;
  return state(conditions, { ...outcome, type, status: 'True' }, nowMs);
}

/** Sets `startTime`, unless the Job is suspended. */
function startedStatus({ job, spec, nowMs }: JobView): JobStatus {
  const { startTime, conditions = [] } = job.status ?? {};
  const time = startTime ?? (spec.suspend ? undefined : formatTime(nowMs));
  return { ...(time === undefined ? {} : { startTime: time }), conditions };
}

function suspendedStatus(view: JobView): JobStatus {
  const { spec, nowMs } = view;
  const { startTime, conditions = [] } = startedStatus(view);
  const isSuspended = spec.suspend === true;
  const word = isSuspended ? 'suspended' : 'resumed';
  const next = state(
    conditions,
    {
      type: 'Suspended',
      status: isSuspended ? 'True' : 'False',
      reason: isSuspended ? 'JobSuspended' : 'JobResumed',
      message: `Job ${word}`,
    },
    nowMs,
  );
  if (next === conditions)
    return startTime === undefined ? { conditions } : { startTime, conditions };
  // The active deadline does not run while the Job is suspended.
  return { startTime: isSuspended ? undefined : formatTime(nowMs), conditions: next };
}

type Statement = Pick<JobCondition, 'type' | 'status' | 'reason' | 'message'>;

/**
 * Sets a condition. A condition with the status False is not added, and only updates an existing
 * condition of its type.
 */
function state(conditions: JobCondition[], wanted: Statement, nowMs: number): JobCondition[] {
  const { type, status, reason, message } = wanted;
  const known = findCondition(conditions, type);
  const isSame = known?.status === status && known.reason === reason && known.message === message;
  if (isSame || (!known && status === 'False')) return conditions;
  const now = formatTime(nowMs);
  const next = { type, status, reason, message, lastProbeTime: now, lastTransitionTime: now };
  return known
    ? conditions.map((condition) => (condition === known ? next : condition))
    : [...conditions, next];
}

/** Reports whether a status write has suspended or resumed the Job; undefined if it did neither. */
export function suspensionChange(before: Job, after: Job): 'Suspended' | 'Resumed' | undefined {
  const [old, next] = [before, after].map(({ status }) =>
    isConditionTrue(status?.conditions, 'Suspended'),
  );
  if (old === next) return undefined;
  return next ? 'Suspended' : 'Resumed';
}
