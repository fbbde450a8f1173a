// What the successful runs of a CronJob have backed up.
import { podTemplateOf } from '../../../../../core/api/core/pod/pod-specs.ts';
import type { CronJob, Job } from '../../../../../core/api/generated/types.ts';
import { namespaceOf } from '../../../../../core/api/meta/object.ts';
import { shortClaimKey, storedClaimsOf } from '../../../../backup/plan/stored-claims.ts';
import { kindAndNameOf } from '../../../../lint/plan/object-names.ts';
import { timeOf } from '../../inventory.ts';
import { isUnchangedSince } from '../edits.ts';
import type { DoubtfulBackup } from '../source.ts';
import { backupCallsOf, type BackupCall } from './calls.ts';

export interface ScheduledBackupRun extends BackupCall {
  readonly cronJob: CronJob;
  readonly outcome: Outcome;
  /** Replaces `outcome`, for a schedule that records the UIDs of the PVCs that it has stored. */
  readonly outcomeOf?: (uid: string) => Outcome;
}

type Outcome = { readonly atMs: number; readonly startMs: number } | DoubtfulBackup;

export const callsOfCronJob = (cronJob: CronJob) =>
  backupCallsOf(podTemplateOf(cronJob)?.spec, namespaceOf(cronJob));

/**
 * Returns a CronJob's successful runs. `jobs` are its Jobs, each of which keeps the pod template
 * that it ran with.
 */
export function runsOf(cronJob: CronJob, jobs: readonly Job[]): ScheduledBackupRun[] {
  const successes = jobs.flatMap(({ spec, status = {}, metadata }) => {
    // Only a Job that has succeeded has this time.
    const atMs = timeOf(status.completionTime);
    if (atMs === undefined) return [];
    const startMs = timeOf(status.startTime ?? metadata.creationTimestamp) ?? atMs;
    return { pod: spec?.template.spec, outcome: { atMs, startMs } };
  });
  const past = successes.flatMap(({ pod, outcome }) =>
    backupCallsOf(pod, namespaceOf(cronJob))
      .filter(({ isRecorded }) => !isRecorded)
      .map((call) => ({ ...call, cronJob, outcome })),
  );
  const lastMs = timeOf(cronJob.status?.lastSuccessfulTime) ?? 0;
  const hasLastJob = successes.some(({ outcome }) => outcome.atMs >= lastMs);
  const planned = callsOfCronJob(cronJob).flatMap((call): ScheduledBackupRun[] => {
    const runWith = (outcome: Outcome) => ({ ...call, cronJob, outcome });
    const suspension = cronJob.spec?.suspend
      ? [{ doubt: `${kindAndNameOf(cronJob)} is suspended.` }]
      : [];
    if (call.isRecorded) return [recordedRun(cronJob, call), ...suspension.map(runWith)];
    const outcomes = hasLastJob ? doubtsOfNewCall(cronJob, call, past) : [outcomeInStatus(cronJob)];
    return [...outcomes, ...suspension].map(runWith);
  });
  return [...past, ...planned];
}

function recordedRun(cronJob: CronJob, call: BackupCall): ScheduledBackupRun {
  const stored = storedClaimsOf(cronJob);
  const outcome = { doubt: `No run of ${kindAndNameOf(cronJob)} has stored it.`, untried: cronJob };
  const outcomeOf = (uid: string): Outcome => {
    const seconds = stored.get(shortClaimKey(uid));
    return seconds === undefined ? outcome : { atMs: seconds * 1000, startMs: seconds * 1000 };
  };
  return { ...call, cronJob, outcome, outcomeOf };
}

const doubtsOfNewCall = (
  cronJob: CronJob,
  call: BackupCall,
  past: ScheduledBackupRun[],
): ScheduledBackupRun['outcome'][] =>
  past.some(({ namespace, subject }) => namespace === call.namespace && subject === call.subject)
    ? []
    : [
        {
          doubt: `${kindAndNameOf(cronJob)} has not succeeded since it was changed to back this up.`,
          untried: cronJob,
        },
      ];

function outcomeInStatus(cronJob: CronJob): ScheduledBackupRun['outcome'] {
  const atMs = timeOf(cronJob.status?.lastSuccessfulTime);
  if (atMs === undefined)
    return { doubt: `${kindAndNameOf(cronJob)} has never succeeded.`, untried: cronJob };
  const startMs = Math.min(timeOf(cronJob.status?.lastScheduleTime) ?? atMs, atMs);
  if (isUnchangedSince(cronJob, 'spec.jobTemplate', startMs)) return { atMs, startMs };
  return {
    doubt: `${kindAndNameOf(cronJob)} may have been changed since its last success, and no Job shows what that run backed up.`,
    proof: 'absent',
    untried: cronJob,
  };
}
