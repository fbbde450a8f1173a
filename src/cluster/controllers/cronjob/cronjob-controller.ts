// Starts jobs at the times of their cron jobs.
import type { CronJob, CronJobStatus, Job } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  isControlledBy,
  nameOf,
  namespacedName,
  splitKey,
  uidOf,
} from '../../../core/api/meta/object.ts';
import {
  isAlreadyExists,
  isNamespaceTerminating,
  isNotFound,
} from '../../../core/api/meta/status-error.ts';
import { cronJobs, jobs } from '../../../core/api/other-resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type {
  ControllerContext,
  EventRecorder,
  ReconcileResult,
} from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import { watchObjects } from '../../../core/client/watches.ts';
import { findDependents, watchDependents } from '../../../core/workload/dependents.ts';
import { OwnWrites } from '../../../core/workload/own-writes.ts';
import { planCronJob, withoutJobs, withStartedJob, type CronPlan } from './plan/plan-cronjob.ts';

/** Timers stop while a laptop sleeps, so recheck at least this often. */
const POLL_MS_MAX = 300_000;

interface SyncContext extends Pick<ControllerContext, 'client' | 'clock'> {
  readonly recorder: EventRecorder;
  readonly writes: OwnWrites;
}

export function createCronJobController(context: ControllerContext): Runnable {
  const { informers, clock, logger, metrics } = context;
  const owners = informers.informer(cronJobs);
  const jobInformer = informers.informer(jobs);
  const dependents = findDependents(jobInformer);
  const recorder = createEventRecorder({ ...context, component: 'cronjob-controller' });
  const writes = new OwnWrites([owners, jobInformer]);
  const sync = { ...context, recorder, writes };
  const controller = createController({
    clock,
    logger,
    metrics,
    name: 'cronjob',
    watches: [
      watchObjects(owners),
      watchDependents(jobInformer, { informer: owners, selectorOf: () => undefined }),
    ],
    async reconcile(key) {
      writes.assertSeen(key);
      const cronJob = owners.lister.get(splitKey(key));
      if (cronJob) return await syncCronJob(cronJob, dependents.of(uidOf(cronJob)), sync);
      writes.forget(key);
    },
  });
  return inSequence([recorder, controller]);
}

async function syncCronJob(
  cronJob: CronJob,
  owned: readonly Job[],
  context: SyncContext,
): Promise<ReconcileResult | void> {
  const plan = planCronJob(cronJob, owned, context.clock.now());
  for (const { type, ...event } of plan.events) context.recorder.event(cronJob, type, event);
  const removed = await removeJobs(cronJob, plan.remove, context);
  const status = withoutJobs(plan.status, removed);
  const next =
    removed.length === plan.remove.length ? await start(cronJob, plan, context) : undefined;
  await writeStatus(
    cronJob,
    next && plan.start ? withStartedJob(status, next, plan.start.dueMs) : status,
    context,
  );
  if (removed.length < plan.remove.length) throw new Error('not all old jobs could be deleted');
  if (plan.nextInMs === undefined) return;
  return { requeueAfterMs: Math.min(plan.nextInMs, POLL_MS_MAX) };
}

/** Returns the Jobs that are gone. A failure is reported in an event. */
async function removeJobs(
  cronJob: CronJob,
  old: readonly Job[],
  { client, recorder, writes }: SyncContext,
): Promise<Job[]> {
  const removed: Job[] = [];
  for (const job of old) {
    const name = namespacedName(job);
    const preconditions = { uid: uidOf(job) };
    try {
      const options = { propagationPolicy: 'Background', preconditions };
      const deleted = await client.resource(jobs).delete(name, options);
      if ('spec' in deleted) writes.record(cronJob, deleted);
      removed.push(job);
      const message = `Deleted job ${nameOf(job)}`;
      recorder.event(cronJob, 'Normal', { reason: 'SuccessfulDelete', message });
    } catch (error) {
      if (isNotFound(error)) removed.push(job);
      const message = `Deleted job: ${errorMessage(error)}`;
      recorder.event(cronJob, 'Warning', { reason: 'FailedDelete', message });
    }
  }
  return removed;
}

/** Returns the Job; undefined if none is due, or another owner's Job has its name. */
async function start(
  cronJob: CronJob,
  plan: CronPlan,
  { client, recorder, writes }: SyncContext,
): Promise<Job | undefined> {
  if (!plan.start) return undefined;
  const { job } = plan.start;
  const api = client.resource(jobs);
  try {
    const created = await api.create(job);
    writes.record(cronJob, created);
    const message = `Created job ${nameOf(created)}`;
    recorder.event(cronJob, 'Normal', { reason: 'SuccessfulCreate', message });
    return created;
  } catch (error) {
    if (isAlreadyExists(error)) {
      const existing = await api.get(namespacedName(job));
      return isControlledBy(existing, cronJob) ? existing : undefined;
    }
    const message = `Error creating job: ${errorMessage(error)}`;
    if (isNamespaceTerminating(error)) return undefined;
    recorder.event(cronJob, 'Warning', { reason: 'FailedCreate', message });
    throw error;
  }
}

async function writeStatus(
  cronJob: CronJob,
  status: CronJobStatus,
  { client, writes }: SyncContext,
): Promise<void> {
  if (jsonEqual({ active: [], ...cronJob.status }, status)) return;
  writes.record(cronJob, await client.resource(cronJobs).updateStatus({ ...cronJob, status }));
}
