// Deployments, DaemonSets, Jobs and CronJobs.
import { describe, expect, test } from 'vitest';
import { buildNode } from '../../../../cluster/controllers/scheduler/plan/cluster.fixture.ts';
import type { CronJob, DaemonSet, Deployment, Job } from '../../../../core/api/generated/types.ts';
import { controllerReference } from '../../../../core/api/meta/object.ts';
import { warningAbout } from '../facts.fixture.ts';
import { build, CRASHED, podNamed, secondsAgo, textAbout, verdictOn } from '../objects.fixture.ts';

describe('a Deployment', () => {
  const deployment = (status: object = {}, spec: object = {}) =>
    build<Deployment>('Deployment', 'api', { spec: { replicas: 2, ...spec }, status });
  const owner = deployment();
  const ready = ['a', 'b'].map((name) => podNamed(name, { owner }));

  test('reports a crash once for all its pods, using a pod whose log is available', () => {
    const pods = ['a', 'b'].map((name) => podNamed(name, { owner, status: CRASHED }));
    const logs = new Map([['shop/b/c', 'opening\n\n\u001B[2Jno such table\n']]);
    expect(textAbout(owner, { pods, logs }).split('\n').slice(0, 4)).toEqual([
      'deployment/api in shop: 0 of 2 ready',
      '  pod b and 1 more: container c exited with code 7: \\x1b[2Jno such table',
      '  │ opening',
      '  │ \\x1b[2Jno such table',
    ]);
  });

  test('shows a termination message of several lines line by line', () => {
    const state = { terminated: { exitCode: 7, message: 'opening\nno such table\n' } };
    const pods = [podNamed('a', { owner, status: { state } })];
    expect(textAbout(owner, { pods }).split('\n').slice(1, 4)).toEqual([
      '  pod a: container c exited with code 7: no such table',
      '  │ opening',
      '  │ no such table',
    ]);
  });

  test('is not blamed for evicted pods, or for the pods of another Deployment', () => {
    const other = podNamed('c', { owner: build('Deployment', 'api-2'), status: CRASHED });
    const evicted = podNamed('d', { owner, status: CRASHED, phase: 'Failed' });
    expect(verdictOn(owner, { pods: [...ready, other, evicted] })).toBe('well');
  });

  test('whose new pods crash while the old ones work gets advice to undo the rollout', () => {
    const rolling = deployment({ replicas: 3, updatedReplicas: 1 });
    expect(verdictOn(rolling, { pods: ready })).toBe('waiting: RollingOut');
    const pods = [...ready, podNamed('c', { owner, status: CRASHED })];
    expect(verdictOn(rolling, { pods })).toBe('degraded: ContainerCrashes, RolloutStuck');
    expect(textAbout(rolling, { pods })).toContain('kubectl rollout undo deployment/api -n shop');
  });

  test('is reported as paused, as having its pods refused, or as unseen by its controller', () => {
    const paused = deployment({ replicas: 2, updatedReplicas: 0 }, { paused: true });
    expect(verdictOn(paused, { pods: ready })).toBe('degraded: Paused');
    const message = 'pods "a" is forbidden: exceeded quota: few, requested: pods=1';
    const refused = deployment({
      conditions: [{ type: 'ReplicaFailure', status: 'True', message }],
    });
    expect(textAbout(refused)).toContain(
      'the ResourceQuota few would be exceeded: requested: pods=1',
    );
    const unseen = { ...owner, metadata: { ...owner.metadata, generation: 1 } };
    expect(verdictOn(unseen)).toBe('down: ControllerSilent');
  });
});

describe('a DaemonSet', () => {
  const daemons = (desiredNumberScheduled: number, spec: object = {}) =>
    build<DaemonSet>('DaemonSet', 'agent', {
      spec: { template: { spec } },
      status: { desiredNumberScheduled },
    });

  test('names the label or the taint that keeps it off nodes', () => {
    expect(textAbout(daemons(0, { nodeSelector: { gpu: 'yes' } }))).toContain(
      'no node is eligible to run its pods: the label gpu=yes of its nodeSelector is missing (a, b)',
    );
    const nodes = [
      buildNode('a'),
      buildNode('b', { spec: { taints: [{ key: 'db', effect: 'NoSchedule' }] } }),
    ];
    const set = daemons(1);
    expect(textAbout(set, { nodes, pods: [podNamed('p', { owner: set })] })).toBe(
      'daemonset/agent in shop: 1 of 1 ready; nothing is pending\n' +
        '  note: it has no pod on nodes where it does not tolerate the taint db (b)\n',
    );
  });

  test('says why its pods are refused', () => {
    const set = daemons(2);
    expect(verdictOn(set)).toBe('waiting: AboutToBeCreated');
    const events = [
      warningAbout(set, 'FailedCreate', 'Error creating: serviceaccount "x" not found'),
    ];
    expect(verdictOn(set, { events })).toBe('down: NoServiceAccount');
  });
});

const ended = (type: string, reason = '') => ({ conditions: [{ type, status: 'True', reason }] });

describe('a Job', () => {
  const job = (status: object, spec: object = {}) =>
    build<Job>('Job', 'migrate', { spec, status: { startTime: secondsAgo(60), ...status } });
  const failed = podNamed('a', { owner: job({}), status: CRASHED, phase: 'Failed' });

  test.each([
    ['waiting: JobRuns', job({}), [podNamed('a', { owner: job({}) })]],
    ['down: PodEnded, JobBacksOff', job({ failed: 1 }), [failed]],
    ['down: PodEnded, JobFailed', job(ended('Failed')), [failed]],
    [
      'degraded: PodEnded, JobRuns',
      job({ failed: 1 }),
      [failed, podNamed('b', { owner: job({}) })],
    ],
    ['well', job(ended('Complete')), [failed]],
    ['degraded: Suspended', job({}, { suspend: true }), []],
    ['down: NoParallelism', job({}, { parallelism: 0 }), []],
  ])(
    'gets the verdict "%s" from its spec, its conditions and its pods',
    (verdict, object, pods) => {
      expect(verdictOn(object, { pods })).toBe(verdict);
    },
  );

  test('names the limit at which it gave up', () => {
    const late = job(ended('Failed', 'DeadlineExceeded'), { activeDeadlineSeconds: 5 });
    expect(textAbout(late)).toContain('it took longer than its activeDeadlineSeconds of 5');
  });
});

describe('a CronJob', () => {
  const cronJob = (spec: object = {}, lastScheduleTime = secondsAgo(0)) =>
    build<CronJob>('CronJob', 'nightly', {
      spec: { schedule: '* * * * *', ...spec },
      status: { lastScheduleTime },
    });
  const run = (name: string, status: object) =>
    build<Job>('Job', name, {
      metadata: { ownerReferences: [controllerReference(cronJob())] },
      status: { startTime: secondsAgo(60), ...status },
    });

  test('is healthy or failed according to its last Job', () => {
    const failed = ended('Failed');
    const complete = ended('Complete');
    expect(verdictOn(cronJob(), { jobs: [run('n-1', failed), run('n-2', complete)] })).toBe('well');
    const jobs = [run('n-1', complete), run('n-2', failed)];
    expect(verdictOn(cronJob(), { jobs })).toBe('down: JobFailed');
    expect(textAbout(cronJob(), { jobs })).toContain('--from=cronjob/nightly');
  });

  test('that starts no Jobs is explained with the reason', () => {
    expect(verdictOn(cronJob({ suspend: true }))).toBe('degraded: Suspended');
    expect(verdictOn(cronJob({ schedule: '0 0 31 2 *' }))).toBe('down: NeverDue');
    const longAgo = secondsAgo(400 * 86_400);
    expect(verdictOn(cronJob({ schedule: '17 3 9 7 *' }, longAgo))).toBe('down: StartMissed');
    const forbids = cronJob({ concurrencyPolicy: 'Forbid' }, secondsAgo(600));
    expect(verdictOn(forbids, { jobs: [run('n-1', {})] })).toContain('JobStillRuns');
  });
});
