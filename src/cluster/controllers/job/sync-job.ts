// Syncs one Job: creates and deletes pods, counts them, removes their finalizers, and finishes it.
import type { Job, JobStatus, Pod } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, namespacedName, uidOf } from '../../../core/api/meta/object.ts';
import {
  isConflict,
  isNamespaceTerminating,
  isNotFound,
} from '../../../core/api/meta/status-error.ts';
import { jobs } from '../../../core/api/other-resources.ts';
import { pods as podResource } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder, ReconcileResult } from '../../../core/client/controller-context.ts';
import type { Dependents } from '../../../core/workload/dependents.ts';
import type { OwnWrites } from '../../../core/workload/own-writes.ts';
import { claimDependents } from '../../../core/workload/ownership.ts';
import { finalJobCondition } from '../../../core/workload/plan/job-end.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import type { PodControl } from '../../../core/workload/pod-control.ts';
import { slowStart } from '../../../core/workload/slow-start.ts';
import { deadlineInMs, outcomeOf, type JobOutcome } from './plan/job-outcome.ts';
import { hasTrackingFinalizer, TRACKING_FINALIZER } from './plan/job-pod.ts';
import {
  accountForPods,
  statusWithPodsCounted,
  endedStatus,
  suspensionChange,
  type JobAccounting,
  type AppliedPodChanges,
} from './plan/job-status.ts';
import { buildJobView, type JobView } from './plan/job-view.ts';
import { planPods, type PodPlan } from './plan/plan-pods.ts';
import { addFinishedPods, NO_FAILURES, type ConsecutiveFailures } from './plan/pod-backoff.ts';

export interface JobContext {
  readonly client: Client;
  readonly clock: Clock;
  readonly recorder: EventRecorder;
  readonly control: PodControl;
  readonly writes: OwnWrites;
  readonly pods: Dependents<Pod>;
  /** Failures since the last success, by key of the job. */
  readonly failures: Map<string, ConsecutiveFailures>;
}

export async function syncJob(job: Job, context: JobContext): Promise<ReconcileResult | void> {
  const { clock, failures } = context;
  const key = keyOf(job);
  const owned = await claimPods(job, context);
  const view = buildJobView(job, owned, clock.now());
  const failed = addFinishedPods(failures.get(key) ?? NO_FAILURES, view.newlyEnded);
  const outcome = outcomeOf(view);
  const plan = outcome ? { ...NO_PODS, remove: view.active } : planPods(view, failed);
  const { done, error } = await carryOut(view, plan, { ...context, isOver: outcome !== undefined });
  // Record the outcome only once all of the Job's active pods have been deleted.
  const isDecided = outcome && done.removed.length === view.active.length;
  const accounts = accountForPods(view, { outcome: isDecided ? outcome : undefined, done });
  const written = await writeStatus(job, accounts.status, context);
  failures.set(key, failed);
  await finish(written, { owned, accounts }, context);
  if (error !== undefined) throw error;
  const waits = [plan.waitMs, outcome ? undefined : deadlineInMs(view)];
  const known = waits.filter((waitMs) => waitMs !== undefined);
  return known.length === 0 ? undefined : { requeueAfterMs: Math.max(Math.min(...known), 0) };
}

const NO_PODS: PodPlan = { create: [], remove: [], waitMs: undefined };

async function claimPods(job: Job, { client, pods, writes }: JobContext): Promise<Pod[]> {
  const selector = parsedSelector(job.spec?.selector);
  if (!selector) return [];
  return await claimDependents(pods.candidates(job), {
    client,
    owner: job,
    ownerResource: jobs,
    resource: podResource,
    selector,
    finalizer: TRACKING_FINALIZER,
    onAdopted: (pod) => writes.record(job, pod),
  });
}

/**
 * Creates and deletes the planned pods. If the Job has an outcome (`isOver`), deleted pods keep
 * their tracking finalizer and are counted. Otherwise they are surplus pods, which lose it and are
 * not counted.
 */
async function carryOut(
  { job }: JobView,
  { create, remove }: PodPlan,
  context: JobContext & { readonly isOver: boolean },
): Promise<{ done: AppliedPodChanges; error: unknown }> {
  const { control, isOver } = context;
  const removed: Pod[] = [];
  let created = 0;
  const results = await Promise.allSettled(
    remove.map(async (pod) => {
      if (!isOver) await removeTrackingFinalizer(job, pod, context);
      await control.delete(job, pod);
      removed.push(pod);
    }),
  );
  let error: unknown = results.find((result) => result.status === 'rejected')?.reason;
  try {
    await slowStart(create, async (pod) => {
      await control.create(job, pod);
      created++;
    });
  } catch (failure) {
    // A terminating namespace accepts no new pods.
    if (!isNamespaceTerminating(failure)) error ??= failure;
  }
  return { done: { created, removed }, error };
}

/**
 * Removes the tracking finalizer. If no Job is given, the patch requires the pod to be unchanged,
 * because a Job may just have adopted the pod.
 */
export async function removeTrackingFinalizer(
  job: Job | undefined,
  pod: Pod,
  { client, writes }: Pick<JobContext, 'client' | 'writes'>,
): Promise<void> {
  if (!hasTrackingFinalizer(pod)) return;
  const name = namespacedName(pod);
  const metadata = {
    uid: uidOf(pod),
    ...(job ? {} : { resourceVersion: pod.metadata.resourceVersion }),
    '$deleteFromPrimitiveList/finalizers': [TRACKING_FINALIZER],
  };
  try {
    const body = { metadata };
    const free = await client.resource(podResource).patch(name, { type: 'strategic', body });
    if (job) writes.record(job, free);
  } catch (error) {
    // If the Job exists, a conflict is an error: the finalizer may remain, and the Job would count
    // the pod again.
    if (!isNotFound(error) && (job || !isConflict(error))) throw error;
  }
}

async function writeStatus(job: Job, status: JobStatus, context: JobContext): Promise<Job> {
  if (jsonEqual(withCounts(job.status), withCounts(status))) return job;
  const { client, writes, recorder } = context;
  const written = await client.resource(jobs).updateStatus({ ...job, status });
  writes.record(job, written);
  const reason = suspensionChange(job, written);
  if (reason) recorder.event(job, 'Normal', { reason, message: `Job ${reason.toLowerCase()}` });
  return written;
}

/** Fills in the zero counts that the API omits. */
function withCounts(status: JobStatus = {}): JobStatus {
  const none = { active: 0, succeeded: 0, failed: 0, completedIndexes: '', conditions: [] };
  return { ...none, uncountedTerminatedPods: {}, ...status };
}

/** Removes the finalizers of recorded pods, and finishes the Job when all are counted. */
async function finish(
  job: Job,
  { owned, accounts }: { owned: readonly Pod[]; accounts: JobAccounting },
  context: JobContext,
): Promise<void> {
  const { release, outcome } = accounts;
  const results = await Promise.allSettled(
    release.map((pod) => removeTrackingFinalizer(job, pod, context)),
  );
  const released = release.filter((_pod, index) => results[index]?.status === 'fulfilled');
  const left = owned.filter((pod) => !released.includes(pod));
  const counted = statusWithPodsCounted(job.status ?? {}, left);
  const status = endedStatus(withSucceeded(counted, accounts), accounts, context.clock.now());
  const ended = await writeStatus(job, status, context);
  if (outcome && finalJobCondition(ended)) tellEnd(ended, outcome, context);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}

/** An indexed Job takes its success count from the completed indexes. */
function withSucceeded(counted: JobStatus, { status }: JobAccounting): JobStatus {
  const isIndexed = (status.completedIndexes ?? '') !== '';
  return isIndexed ? { ...counted, succeeded: status.succeeded } : counted;
}

function tellEnd(
  job: Job,
  { succeeds, reason, message }: JobOutcome,
  { recorder }: JobContext,
): void {
  if (!succeeds) return recorder.event(job, 'Warning', { reason, message });
  const { completions = Infinity } = job.spec ?? {};
  if ((job.status?.succeeded ?? 0) > completions) {
    const surplus = 'Too many succeeded pods running after completion count reached';
    recorder.event(job, 'Warning', { reason: 'TooManySucceededPods', message: surplus });
  }
  recorder.event(job, 'Normal', { reason: 'Completed', message: 'Job completed' });
}

/** True if `spec.managedBy` names another controller. */
export function isManagedElsewhere({ spec }: Job): boolean {
  return (spec?.managedBy ?? OWN_NAME) !== OWN_NAME;
}

const OWN_NAME = 'kubernetes.io/job-controller';

/** True if the Job's own controller will remove the finalizers of its pods. */
export function managesPodFinalizers(job: Job | undefined): boolean {
  return job !== undefined && (isManagedElsewhere(job) || !finalJobCondition(job));
}
