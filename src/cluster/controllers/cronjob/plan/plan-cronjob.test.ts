import { expect, test } from 'vitest';
import type {
  CronJob,
  CronJobSpec,
  CronJobStatus,
  Job,
} from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { planCronJob } from './plan-cronjob.ts';

const NOW_MS = Date.parse('2026-01-01T12:00:30Z');

/** Every ten minutes, made at 11:55. */
function cronJobOf(spec: Partial<CronJobSpec> = {}, status: CronJobStatus = {}): CronJob {
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'tick', uid: 'tick-uid', creationTimestamp: '2026-01-01T11:55:00Z' },
    spec: { schedule: '*/10 * * * *', jobTemplate: {}, concurrencyPolicy: 'Allow', ...spec },
    status,
  };
}

function jobOf(name: string, end?: 'Complete' | 'Failed'): Job {
  const conditions = end ? [{ type: end, status: 'True' }] : [];
  const times = {
    startTime: `2026-01-01T10:0${name}:00Z`,
    completionTime: `2026-01-01T11:0${name}:00Z`,
  };
  const metadata = { name, uid: name };
  return { apiVersion: 'batch/v1', kind: 'Job', metadata, status: { conditions, ...times } };
}

const reasons = (plan: ReturnType<typeof planCronJob>) => plan.events.map(({ reason }) => reason);

test('a due schedule creates a Job that is named after the scheduled time', () => {
  const plan = planCronJob(cronJobOf({ timeZone: 'Europe/Berlin' }), [], NOW_MS);
  expect(plan.start?.job.metadata).toMatchObject({
    name: 'tick-29454480',
    annotations: { 'batch.kubernetes.io/cronjob-scheduled-timestamp': '2026-01-01T13:00:00+01:00' },
  });
  expect(plan.nextInMs).toBe(570_100);
});

test('no Job is started twice for one scheduled time, or while the CronJob is suspended', () => {
  const started = cronJobOf({}, { lastScheduleTime: '2026-01-01T12:00:00Z' });
  expect(planCronJob(started, [], NOW_MS).start).toBeUndefined();
  expect(planCronJob(cronJobOf({ suspend: true }), [], NOW_MS)).toMatchObject({
    start: undefined,
    nextInMs: undefined,
  });
});

test('a lastScheduleTime in the future, after the clock was set back, does not block a run', () => {
  const ahead = cronJobOf({}, { lastScheduleTime: '2026-01-01T13:00:00Z' });
  expect(planCronJob(ahead, [], NOW_MS).start?.dueMs).toBe(NOW_MS - 30_000);
  expect(planCronJob(ahead, [], NOW_MS + 60_000)).toMatchObject({ start: undefined });
});

test('only the last of many missed runs is started, unless its deadline has passed', () => {
  const status = { lastScheduleTime: '2025-12-01T00:00:00Z' };
  const plan = planCronJob(cronJobOf({}, status), [], NOW_MS);
  expect([plan.start?.dueMs, reasons(plan)]).toEqual([NOW_MS - 30_000, ['TooManyMissedTimes']]);
  const late = planCronJob(cronJobOf({ startingDeadlineSeconds: 20 }, status), [], NOW_MS);
  expect(late.start).toBeUndefined();
  const working = cronJobOf(
    { schedule: '0 9 * * 1-5' },
    { lastScheduleTime: '2025-12-22T00:00:00Z' },
  );
  const sunday = Date.parse('2025-12-28T12:00:00Z');
  expect(planCronJob(working, [], sunday).start?.dueMs).toBe(Date.parse('2025-12-26T09:00:00Z'));
});

test('a running Job blocks the next one under Forbid, and is deleted under Replace', () => {
  const status = { active: [{ name: '1', uid: '1' }] };
  const jobs = [jobOf('1')];
  expect(planCronJob(cronJobOf({}, status), jobs, NOW_MS).start).toBeDefined();
  const forbidden = planCronJob(cronJobOf({ concurrencyPolicy: 'Forbid' }, status), jobs, NOW_MS);
  expect([forbidden.start, reasons(forbidden)]).toEqual([undefined, ['JobAlreadyActive']]);
  const replaced = planCronJob(cronJobOf({ concurrencyPolicy: 'Replace' }, status), jobs, NOW_MS);
  expect([replaced.start !== undefined, replaced.remove]).toEqual([true, jobs]);
});

test('finished Jobs leave the active list, and the oldest beyond the history limit are deleted', () => {
  const active = ['1', '5', '9'].map((name) => ({ name, uid: name }));
  const jobs = [jobOf('3', 'Complete'), jobOf('1', 'Complete'), jobOf('2', 'Failed'), jobOf('5')];
  const limits = { successfulJobsHistoryLimit: 1, failedJobsHistoryLimit: 1 };
  const plan = planCronJob(cronJobOf({ suspend: true, ...limits }, { active }), jobs, NOW_MS);
  expect(plan.remove.map(nameOf)).toEqual(['1']);
  expect(plan.status).toMatchObject({
    active: [{ name: '5' }],
    lastSuccessfulTime: '2026-01-01T11:03:00Z',
  });
  expect(reasons(plan)).toEqual(['SawCompletedJob', 'MissingJob']);
});
