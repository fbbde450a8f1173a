// Why a CronJob starts no Job, or what became of its last one.
import { dueTime, type DueTime } from '../../../../cluster/controllers/cronjob/plan/due-time.ts';
import type { CronJob, Job } from '../../../../core/api/generated/types.ts';
import { isControlledBy, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { finalJobCondition } from '../../../../core/workload/plan/job-end.ts';
import { kubectl, plainKubectl, patchCommand } from '../command.ts';
import { newestWarning, type ClusterFacts } from '../facts.ts';
import {
  buildExplanation,
  makeReason,
  reasonAbout,
  type DerivedExplanation,
  type Reason,
} from '../reason.ts';
import { CONTROLLER_REACTION_TIMEOUT_MS } from '../sets/controller-silence.ts';
import { explainDeletion } from './explain-controller.ts';
import { explainJob } from './explain-job.ts';
import { explainStoppedByMove, explainWorkloadMove } from './explain-moved-workload.ts';

export function explainCronJob(cronJob: CronJob, facts: ClusterFacts): DerivedExplanation {
  const stopped = explainStoppedByMove(cronJob);
  if (stopped) return stopped;
  const jobs = (facts.jobs ?? [])
    .filter((job) => isControlledBy(job, cronJob))
    .toSorted((left, right) => (createdAt(left) < createdAt(right) ? 1 : -1));
  const active = jobs.filter((job) => !finalJobCondition(job));
  const lastEnded = jobs.find((job) => finalJobCondition(job));
  const hasFailed = lastEnded !== undefined && finalJobCondition(lastEnded)?.type === 'Failed';
  const due = dueOf(cronJob, facts.nowMs);
  const told = [...active.slice(0, 1), ...(hasFailed ? [lastEnded] : [])];
  const waits = [
    ...explainDeletion(cronJob),
    ...explainSchedule(cronJob, { due, active }, facts),
    ...told.flatMap((job) => explainRun(cronJob, job, facts)),
  ];
  const last = lastEnded
    ? `its last Job ${hasFailed ? 'failed' : 'succeeded'}`
    : 'no Job has finished';
  const nextMs = cronJob.spec?.suspend === true ? undefined : due?.nextInMs;
  const next =
    nextMs === undefined ? '' : `, the next is due at ${formatTime(facts.nowMs + nextMs)}`;
  return buildExplanation(cronJob, {
    summary: `${active.length > 0 ? `${active.length} running, ` : ''}${last}${next}`,
    waits: [explainWorkloadMove(cronJob) ?? [], waits].flat(),
    works: cronJob.spec?.suspend === true || (lastEnded !== undefined && !hasFailed),
  });
}

const createdAt = (job: Job) => `${job.metadata.creationTimestamp} ${nameOf(job)}`;

/** Returns undefined if the cluster accepted a schedule or time zone that Ordinal cannot parse. */
function dueOf(cronJob: CronJob, nowMs: number): DueTime | undefined {
  try {
    return dueTime(cronJob, nowMs);
  } catch {
    return undefined;
  }
}

/**
 * Explains a Job of the CronJob. The remedy for a failed Job is to correct the CronJob's template
 * for the next run.
 */
function explainRun(cronJob: CronJob, job: Job, facts: ClusterFacts): Reason[] {
  const name = nameOf(cronJob);
  const again = ['job', `${name}-again`, `--from=cronjob/${name}`, '-n', namespaceOf(cronJob)];
  const how = 'correct the CronJob; to test it before the next scheduled time, run:';
  const opens = [{ how, commands: [plainKubectl('create', ...again)] }];
  return explainJob(job, facts).waits.map((wait) => {
    const own = wait.reason === 'JobFailed' ? { ...wait, opens } : wait;
    return reasonAbout(job, `job ${nameOf(job)}`, own);
  });
}

function explainSchedule(
  cronJob: CronJob,
  { due, active }: { due: DueTime | undefined; active: readonly Job[] },
  facts: ClusterFacts,
): Reason[] {
  const { suspend, schedule, concurrencyPolicy } = cronJob.spec ?? {};
  if (suspend === true) {
    const commands = [patchCommand(cronJob, { spec: { suspend: false } })];
    const message = 'it is suspended, so it starts no Jobs';
    return [makeReason('Suspended', { message, opens: 'resume it:', commands })];
  }
  if (due && due.nextInMs === undefined) {
    const message = `its schedule "${schedule}" never matches a date`;
    const commands = [kubectl('edit', cronJob)];
    return [makeReason('NeverDue', { message, opens: 'correct the schedule:', commands })];
  }
  if (due?.dueMs === undefined) return [];
  const since = formatTime(due.dueMs);
  const [running] = active;
  if (concurrencyPolicy === 'Forbid' && running) {
    return [
      makeReason('JobStillRuns', {
        message:
          `a run is due, but the job ${nameOf(running)} has not ` +
          'finished (concurrencyPolicy: Forbid)',
        since,
        opens: 'wait for that Job to finish, or delete it:',
        commands: [kubectl('delete', running)],
      }),
    ];
  }
  if (facts.nowMs - due.dueMs <= CONTROLLER_REACTION_TIMEOUT_MS) return [];
  const said = newestWarning(facts, cronJob)?.message;
  return [
    makeReason('StartMissed', {
      message: `the Job that was due at ${since} was not started${said ? `: ${said}` : ''}`,
      since,
      opens: said
        ? 'fix the cause named in the message; the events have more details:'
        : 'check that the CronJob controller is running',
      commands: [kubectl('describe', cronJob)],
    }),
  ];
}
