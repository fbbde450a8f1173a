// What the successful runs of a CronJob have backed up.
import type { CronJob, Job } from '../../../../../core/api/generated/types.ts';
import { namespaceOf } from '../../../../../core/api/meta/object.ts';
import { labelOf } from '../../../../lint/plan/object-names.ts';
import { timeOf } from '../../inventory.ts';
import { isUnchangedSince } from '../edits.ts';
import type { Doubt } from '../source.ts';
import { backupCallsOf, type BackupCall } from './calls.ts';

export interface Run extends BackupCall {
  readonly cronJob: CronJob;
  readonly outcome: { readonly atMs: number; readonly startMs: number } | Doubt;
}

export const callsOfCronJob = (cronJob: CronJob) =>
  backupCallsOf(cronJob.spec?.jobTemplate.spec?.template.spec, namespaceOf(cronJob));

/** `jobs` are those of the CronJob. Each has the template with which it ran. */
export function runsOf(cronJob: CronJob, jobs: readonly Job[]): Run[] {
  const successes = jobs.flatMap(({ spec, status = {}, metadata }) => {
    // Only a Job that has succeeded has this time.
    const atMs = timeOf(status.completionTime);
    if (atMs === undefined) return [];
    const startMs = timeOf(status.startTime ?? metadata.creationTimestamp) ?? atMs;
    return { pod: spec?.template.spec, outcome: { atMs, startMs } };
  });
  const past = successes.flatMap(({ pod, outcome }) =>
    backupCallsOf(pod, namespaceOf(cronJob)).map((call) => ({ ...call, cronJob, outcome })),
  );
  const lastMs = timeOf(cronJob.status?.lastSuccessfulTime) ?? 0;
  const hasLastJob = successes.some(({ outcome }) => outcome.atMs >= lastMs);
  const planned = callsOfCronJob(cronJob).flatMap((call) => {
    const outcomes = hasLastJob ? doubtsOfNewCall(cronJob, call, past) : [outcomeInStatus(cronJob)];
    if (cronJob.spec?.suspend) outcomes.push({ doubt: `${labelOf(cronJob)} is suspended.` });
    return outcomes.map((outcome) => ({ ...call, cronJob, outcome }));
  });
  return [...past, ...planned];
}

const doubtsOfNewCall = (cronJob: CronJob, call: BackupCall, past: Run[]): Run['outcome'][] =>
  past.some(({ namespace, subject }) => namespace === call.namespace && subject === call.subject)
    ? []
    : [
        {
          doubt: `${labelOf(cronJob)} has not succeeded since it was changed to back this up.`,
          untried: cronJob,
        },
      ];

function outcomeInStatus(cronJob: CronJob): Run['outcome'] {
  const atMs = timeOf(cronJob.status?.lastSuccessfulTime);
  if (atMs === undefined)
    return { doubt: `${labelOf(cronJob)} has never succeeded.`, untried: cronJob };
  const startMs = Math.min(timeOf(cronJob.status?.lastScheduleTime) ?? atMs, atMs);
  if (isUnchangedSince(cronJob, 'spec.jobTemplate', startMs)) return { atMs, startMs };
  return {
    doubt: `${labelOf(cronJob)} may have been changed since its last success, and no Job shows what that run backed up.`,
    proof: 'absent',
    untried: cronJob,
  };
}
