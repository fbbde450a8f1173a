import { expect, test } from 'vitest';
import type { Job, JobSpec, JobStatus, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { formatIndexSet, firstMissing, indexSetOf, parseIndexSet, unionOf } from './index-set.ts';
import { outcomeOf } from './job-outcome.ts';
import { accountForPods, statusWithPodsCounted, endedStatus } from './job-status.ts';
import { buildJobView } from './job-view.ts';
import { planPods } from './plan-pods.ts';
import { addFinishedPods, NO_FAILURES } from './pod-backoff.ts';

const NOW_MS = Date.parse('2026-01-01T12:00:00Z');
const timeAgo = (seconds: number) => new Date(NOW_MS - seconds * 1000).toISOString();
const TRACKED = ['batch.kubernetes.io/job-tracking'];

function jobOf(spec: Partial<JobSpec> = {}, status: JobStatus = {}): Job {
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'work', namespace: 'shop', uid: 'job-uid' },
    spec: { parallelism: 2, completions: 2, backoffLimit: 6, template: {}, ...spec },
    status: { startTime: timeAgo(60), ...status },
  };
}

const indexed = { completionMode: 'Indexed', completions: 4, parallelism: 4 };

interface Look {
  exitCode?: number;
  endedSeconds?: number;
  index?: number;
  failures?: number;
  going?: boolean;
}

function podOf(name: string, phase: string, look: Look = {}): Pod {
  const { exitCode = 1, endedSeconds = 0, index, failures, going } = look;
  const finishedAt = timeAgo(endedSeconds);
  const state = phase === 'Running' ? {} : { terminated: { exitCode, finishedAt } };
  const annotations: Record<string, string> = {};
  if (index !== undefined) annotations['batch.kubernetes.io/job-completion-index'] = String(index);
  if (failures !== undefined) {
    annotations['batch.kubernetes.io/job-index-failure-count'] = String(failures);
  }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: 'shop',
      uid: name,
      finalizers: TRACKED,
      annotations,
      ...(going ? { deletionTimestamp: timeAgo(0) } : {}),
    },
    status: {
      phase,
      containerStatuses: [
        { name: 'c', image: 'i', imageID: 'i', ready: false, restartCount: 0, state },
      ],
    },
  };
}

/** What a sync does about its pods. */
function decide(job: Job, pods: Pod[]) {
  const view = buildJobView(job, pods, NOW_MS);
  const { create, remove, waitMs } = planPods(view, addFinishedPods(NO_FAILURES, view.newlyEnded));
  const indexes = create.map(({ metadata }) => metadata.labels?.[INDEX]);
  return { outcome: outcomeOf(view)?.reason, create: create.length, indexes, remove, waitMs };
}

const INDEX = 'batch.kubernetes.io/job-completion-index';

test('completed indexes are stored as intervals', () => {
  const set = unionOf(parseIndexSet('0,2-3,9', 9), indexSetOf([1, 5, 6]));
  expect(formatIndexSet(set)).toBe('0-3,5,6');
  expect(firstMissing(set, { count: 3, completions: 9 })).toEqual([4, 7, 8]);
});

test('a Job runs as many pods as it has completions left, up to spec.parallelism', () => {
  expect(decide(jobOf({ completions: 5 }), [])).toMatchObject({ create: 2 });
  const pods = [podOf('a', 'Succeeded'), podOf('b', 'Running')];
  expect(decide(jobOf(), pods)).toMatchObject({ create: 0, remove: [] });
  const surplus = [podOf('a', 'Succeeded'), podOf('b', 'Running'), podOf('c', 'Running')];
  expect(decide(jobOf(), surplus).remove).toHaveLength(1);
});

test('a Job without spec.completions creates no more pods after the first success', () => {
  const job = jobOf({ completions: undefined });
  const pods = [podOf('a', 'Succeeded'), podOf('b', 'Running')];
  expect(decide(job, pods)).toMatchObject({ create: 0, remove: [] });
});

test('a failed pod is replaced after a delay that doubles with each failure', () => {
  const one = [podOf('a', 'Failed', { endedSeconds: 4 })];
  expect(decide(jobOf(), one)).toMatchObject({ create: 0, waitMs: 6000 });
  const two = [...one, podOf('b', 'Failed', { endedSeconds: 4 })];
  expect(decide(jobOf(), two)).toMatchObject({ create: 0, waitMs: 16_000 });
  expect(decide(jobOf(), [podOf('a', 'Failed', { endedSeconds: 11 })])).toMatchObject({
    create: 2,
  });
});

test('pods that the kubelet has terminated with DisruptionTarget do not count as failures', () => {
  const disruption = { type: 'DisruptionTarget', status: 'True', reason: 'TerminationByKubelet' };
  const pods = ['a', 'b'].map((name) => {
    const pod = podOf(name, 'Failed', { exitCode: 137 });
    return { ...pod, status: { ...pod.status, conditions: [disruption] } };
  });
  const job = jobOf({ backoffLimit: 0 });
  expect(decide(job, pods)).toMatchObject({ outcome: undefined, create: 2 });
  expect(buildJobView(job, pods, NOW_MS).failed).toBe(0);
});

test('a Job fails when it exceeds backoffLimit or activeDeadlineSeconds', () => {
  const failed = ['a', 'b'].map((name) => podOf(name, 'Failed'));
  expect(decide(jobOf({ backoffLimit: 1 }), failed).outcome).toBe('BackoffLimitExceeded');
  expect(decide(jobOf({ backoffLimit: 2 }), failed).outcome).toBeUndefined();
  expect(decide(jobOf({ activeDeadlineSeconds: 60 }), []).outcome).toBe('DeadlineExceeded');
});

test('a podFailurePolicy rule can ignore a pod failure, count it, or fail the Job', () => {
  const onExitCodes = { operator: 'In', values: [42] };
  const policy = (action: string) => ({
    backoffLimit: 0,
    podFailurePolicy: { rules: [{ action, onExitCodes }] },
  });
  const pods = [podOf('a', 'Failed', { exitCode: 42 })];
  expect(decide(jobOf(policy('Ignore')), pods).outcome).toBeUndefined();
  expect(decide(jobOf(policy('Count')), pods).outcome).toBe('BackoffLimitExceeded');
  const view = buildJobView(jobOf(policy('FailJob')), pods, NOW_MS);
  expect(outcomeOf(view)?.message).toBe(
    'Container c for pod shop/a failed with exit code 42 matching FailJob rule at index 0',
  );
});

test('backoffLimitPerIndex limits the retries of each index separately', () => {
  const job = jobOf({ ...indexed, backoffLimitPerIndex: 1, backoffLimit: 2 ** 31 - 1 });
  const pods = [
    podOf('a', 'Failed', { index: 0, failures: 0, endedSeconds: 30 }),
    podOf('b', 'Failed', { index: 1, failures: 1, endedSeconds: 30 }),
    podOf('c', 'Succeeded', { index: 2 }),
  ];
  expect(decide(job, pods)).toMatchObject({ outcome: undefined, indexes: ['0', '3'] });
  const [again] = planPods(buildJobView(job, pods, NOW_MS), NO_FAILURES).create;
  expect(again?.metadata.annotations).toMatchObject({
    'batch.kubernetes.io/job-index-failure-count': '1',
  });
  expect(again?.spec?.hostname).toBe('work-0');
});

test('a success policy ends the job before all indexes have succeeded', () => {
  const successPolicy = { rules: [{ succeededIndexes: '0-1', succeededCount: 1 }] };
  const job = jobOf({ ...indexed, successPolicy });
  expect(decide(job, [podOf('a', 'Succeeded', { index: 3 })]).outcome).toBeUndefined();
  expect(decide(job, [podOf('a', 'Succeeded', { index: 1 })]).outcome).toBe('SuccessPolicy');
});

test('with podReplacementPolicy: Failed, a terminating pod is not replaced yet', () => {
  const pods = [podOf('a', 'Running', { going: true, endedSeconds: 100 })];
  expect(decide(jobOf({ podReplacementPolicy: 'Failed' }), pods).create).toBe(1);
});

test('a finished pod is listed in uncountedTerminatedPods, and counted once after its finalizer is removed', () => {
  const pods = [podOf('a', 'Succeeded'), podOf('b', 'Failed')];
  const view = buildJobView(jobOf({ completions: 1 }), pods, NOW_MS);
  const done = { created: 0, removed: [] };
  const accounts = accountForPods(view, { outcome: outcomeOf(view), done });
  expect(accounts.release.map(nameOf)).toEqual(['a', 'b']);
  expect(accounts.status).toMatchObject({
    succeeded: 0,
    uncountedTerminatedPods: { succeeded: ['a'], failed: ['b'] },
  });
  const held = endedStatus(accounts.status, accounts, NOW_MS);
  expect(held.conditions?.map(({ type }) => type)).toEqual(['SuccessCriteriaMet']);
  const counted = statusWithPodsCounted(accounts.status, []);
  expect(counted).toMatchObject({ succeeded: 1, failed: 1, uncountedTerminatedPods: {} });
  const ended = endedStatus(counted, accounts, NOW_MS);
  expect(ended.conditions?.at(-1)).toMatchObject({ type: 'Complete', status: 'True' });
});
