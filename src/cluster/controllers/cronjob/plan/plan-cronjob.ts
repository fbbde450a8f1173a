// Plans the sync of a CronJob: which Job to start, which to delete, and its status and events.
import { zonedTime } from '../../../../core/api/batch/cron-times.ts';
import type {
  CronJob,
  CronJobStatus,
  Job,
  ObjectReference,
} from '../../../../core/api/generated/types.ts';
import {
  controllerReference,
  isTerminating,
  nameOf,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import { formatTime, parseTime } from '../../../../core/base/pure/time.ts';
import { finalJobCondition } from '../../../../core/workload/plan/job-end.ts';
import { dueTime } from './due-time.ts';

const SCHEDULED = 'batch.kubernetes.io/cronjob-scheduled-timestamp';

export interface CronEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

export interface CronPlan {
  /** The status before any Job is deleted or started. */
  readonly status: CronJobStatus;
  readonly events: readonly CronEvent[];
  /**
   * The Jobs to delete: those beyond the history limits, and active ones that the next Job
   * replaces.
   */
  readonly remove: readonly Job[];
  readonly start: { readonly job: Job; readonly dueMs: number } | undefined;
  readonly nextInMs: number | undefined;
}

/** Plans one sync. `jobs` are the Jobs that the CronJob controls. */
export function planCronJob(cronJob: CronJob, jobs: readonly Job[], nowMs: number): CronPlan {
  const followed = followJobs(cronJob, jobs);
  const idle = { ...followed, remove: outdated(cronJob, jobs), start: undefined };
  const { suspend, startingDeadlineSeconds, concurrencyPolicy } = cronJob.spec ?? {};
  if (isTerminating(cronJob) || suspend) return { ...idle, nextInMs: undefined };
  const { dueMs, hasMissedMany, nextInMs } = dueTime(cronJob, nowMs);
  const waits = { ...idle, nextInMs };
  const skip = (event: CronEvent) => ({ ...waits, events: [...waits.events, event] });
  if (dueMs === undefined) return waits;
  const events = hasMissedMany ? [...idle.events, TOO_MANY_MISSED] : idle.events;
  if (dueMs + (startingDeadlineSeconds ?? Infinity) * 1000 < nowMs) {
    const message = `Missed scheduled time to start a job: ${new Date(dueMs).toUTCString()}`;
    return skip({ type: 'Warning', reason: 'MissSchedule', message });
  }
  const job = jobFor(cronJob, dueMs);
  const active = followed.status.active ?? [];
  const isStarted = active.some(({ name }) => name === nameOf(job));
  if (isStarted || parseTime(cronJob.status?.lastScheduleTime) === dueMs) return waits;
  if (concurrencyPolicy === 'Forbid' && active.length > 0) return skip(ALREADY_ACTIVE);
  const isActive = (one: Job) => active.some(({ uid }) => uid === uidOf(one));
  const replaced = concurrencyPolicy === 'Replace' ? jobs.filter(isActive) : [];
  return { ...waits, events, remove: [...idle.remove, ...replaced], start: { job, dueMs } };
}

const TOO_MANY_MISSED: CronEvent = {
  type: 'Warning',
  reason: 'TooManyMissedTimes',
  message:
    'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew',
};

const ALREADY_ACTIVE: CronEvent = {
  type: 'Normal',
  reason: 'JobAlreadyActive',
  message: 'Not starting job because prior execution is running and concurrency policy is Forbid',
};

/** Updates the status for active Jobs that have finished or disappeared. */
function followJobs(
  { status = {} }: CronJob,
  jobs: readonly Job[],
): { status: CronJobStatus; events: CronEvent[] } {
  const events: CronEvent[] = [];
  const present = new Map(jobs.map((job) => [uidOf(job), job]));
  const active = (status.active ?? []).filter(({ uid = '', name = '' }) => {
    const job = present.get(uid);
    const end = job && finalJobCondition(job);
    if (job && !end) return true;
    events.push(
      end
        ? {
            type: 'Normal',
            reason: 'SawCompletedJob',
            message: `Saw completed job: ${name}, condition: ${end.type}`,
          }
        : { type: 'Normal', reason: 'MissingJob', message: `Active job went missing: ${name}` },
    );
    return false;
  });
  for (const job of jobs) {
    if (finalJobCondition(job) || active.some(({ uid }) => uid === uidOf(job))) continue;
    const message = `Saw a job that the controller did not create or forgot: ${nameOf(job)}`;
    events.push({ type: 'Warning', reason: 'UnexpectedJob', message });
  }
  const times = jobs.flatMap((job) =>
    finalJobCondition(job)?.type === 'Complete' ? (job.status?.completionTime ?? []) : [],
  );
  const lastSuccessfulTime = [status.lastSuccessfulTime ?? '', ...times].toSorted().at(-1);
  return {
    events,
    status: { ...status, active, ...(lastSuccessfulTime ? { lastSuccessfulTime } : {}) },
  };
}

/** The finished Jobs beyond the history limits for successes and failures. */
function outdated({ spec }: CronJob, jobs: readonly Job[]): Job[] {
  const limits = [
    ['Complete', spec?.successfulJobsHistoryLimit],
    ['Failed', spec?.failedJobsHistoryLimit],
  ] as const;
  return limits.flatMap(([type, limit = Infinity]) => {
    const over = jobs.filter((job) => finalJobCondition(job)?.type === type && !isTerminating(job));
    return over.toSorted(byStart).slice(0, Math.max(over.length - limit, 0));
  });
}

function byStart(left: Job, right: Job): number {
  const [a, b] = [left, right].map(({ status }) => parseTime(status?.startTime) ?? Infinity);
  return a === b ? (nameOf(left) < nameOf(right) ? -1 : 1) : (a ?? 0) - (b ?? 0);
}

/** The Job's name is derived from its scheduled time, which prevents duplicate runs. */
function jobFor(cronJob: CronJob, dueMs: number): Job {
  const { jobTemplate, timeZone } = cronJob.spec ?? {};
  const { labels, annotations } = jobTemplate?.metadata ?? {};
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: `${nameOf(cronJob)}-${Math.floor(dueMs / 60_000)}`,
      ...(cronJob.metadata.namespace === undefined
        ? {}
        : { namespace: cronJob.metadata.namespace }),
      ...(labels ? { labels } : {}),
      annotations: { ...annotations, [SCHEDULED]: zonedTime(dueMs, timeZone) },
      ownerReferences: [controllerReference(cronJob)],
    },
    ...(jobTemplate?.spec ? { spec: jobTemplate.spec } : {}),
  };
}

export function withStartedJob(status: CronJobStatus, job: Job, dueMs: number): CronJobStatus {
  const { apiVersion, kind, metadata } = job;
  const { name, namespace, uid, resourceVersion } = metadata;
  const reference: ObjectReference = { apiVersion, kind, name, namespace, uid, resourceVersion };
  return {
    ...status,
    active: [...(status.active ?? []), reference],
    lastScheduleTime: formatTime(dueMs),
  };
}

export function withoutJobs(status: CronJobStatus, jobs: readonly Job[]): CronJobStatus {
  const gone = new Set(jobs.map(uidOf));
  return { ...status, active: (status.active ?? []).filter(({ uid = '' }) => !gone.has(uid)) };
}
