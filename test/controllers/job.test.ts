// Jobs over a real API: pods are run until enough have succeeded, each is counted once, and nothing
// is left that holds them.
import { expect, it } from 'vitest';
import type { Job, JobSpec, Pod } from '../../src/core/api/generated/types.ts';
import { nameOf } from '../../src/core/api/meta/object.ts';
import { jobs } from '../../src/core/api/other-resources.ts';
import { pods } from '../../src/core/api/resources.ts';
import { useCluster } from './control-plane.ts';
import { simulatePods } from './simulated-pods.ts';

const cluster = useCluster({ controllers: '*' });
// What becomes of a pod is the name of its image; `fail-N`: the pods of index N fail.
simulatePods(cluster, (pod) => {
  const image = pod.spec?.containers[0]?.image ?? '';
  const index = pod.metadata.labels?.['batch.kubernetes.io/job-completion-index'];
  if (image === `fail-${index}`) return 'failed';
  return image === 'fail' ? 'failed' : image === 'run' ? 'ready' : 'succeeded';
});

async function createJob(image: string, spec: Partial<JobSpec> = {}): Promise<string> {
  const namespace = await cluster.namespace('job');
  const containers = [{ name: 'c', image }];
  const template = { spec: { restartPolicy: 'Never', containers } };
  await cluster.create(jobs, {
    metadata: { namespace, name: 'work' },
    spec: { template, ...spec },
  });
  return namespace;
}

const jobOf = (namespace: string) => cluster.get(jobs, { namespace, name: 'work' });

/** How it stands: conditions that are true, with their reasons. */
async function conditions(namespace: string): Promise<string[]> {
  const { status } = (await jobOf(namespace)) ?? ({} as Partial<Job>);
  const isTrue = (status?.conditions ?? []).filter((condition) => condition.status === 'True');
  return isTrue.map(({ type, reason }) => `${type} ${reason}`);
}

const podsOf = async (namespace: string): Promise<Pod[]> =>
  (await cluster.client.resource(pods).list({ namespace })).items;

const COMPLETE = ['SuccessCriteriaMet CompletionsReached', 'Complete CompletionsReached'];

it('a Job runs as many pods as it needs completions, and removes their finalizers', async () => {
  const namespace = await createJob('ok', { completions: 3, parallelism: 2 });
  await cluster.eventually(() => conditions(namespace), COMPLETE);
  const job = await jobOf(namespace);
  expect(job?.status).toMatchObject({ succeeded: 3, uncountedTerminatedPods: {} });
  const left = await podsOf(namespace);
  expect(left.map(({ metadata }) => metadata.finalizers)).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
  const lastEvent = async () => (await cluster.eventsOf(namespace, 'work')).at(-1);
  await cluster.eventually(lastEvent, 'Completed: Job completed');
});

it('an Indexed Job gives each pod its index, and reports failed indexes', async () => {
  const spec = {
    completions: 4,
    parallelism: 4,
    completionMode: 'Indexed',
    backoffLimitPerIndex: 0,
  };
  const namespace = await createJob('fail-2', spec);
  const failed = ['FailureTarget FailedIndexes', 'Failed FailedIndexes'];
  await cluster.eventually(() => conditions(namespace), failed);
  const job = await jobOf(namespace);
  expect(job?.status).toMatchObject({ completedIndexes: '0,1,3', failedIndexes: '2', failed: 1 });
  const [first] = (await podsOf(namespace)).map(nameOf).toSorted();
  expect(first).toMatch(/^work-0-[a-z0-9]{5}$/);
});

it('a Job fails beyond its backoffLimit, and deletes the pods that still run', async () => {
  const namespace = await createJob('fail', { backoffLimit: 0 });
  const failed = ['FailureTarget BackoffLimitExceeded', 'Failed BackoffLimitExceeded'];
  await cluster.eventually(() => conditions(namespace), failed);
  const message = 'BackoffLimitExceeded: Job has reached the specified backoff limit';
  await cluster.eventually(async () => (await cluster.eventsOf(namespace, 'work')).at(-1), message);
});

it('a Job runs no pods while it is suspended, and fails at its deadline', async () => {
  const namespace = await createJob('run', { suspend: true });
  const change = (spec: object) =>
    cluster.client
      .resource(jobs)
      .patch({ namespace, name: 'work' }, { type: 'merge', body: { spec } });
  await cluster.eventually(() => conditions(namespace), ['Suspended JobSuspended']);
  expect(await podsOf(namespace)).toEqual([]);
  await change({ suspend: false });
  await cluster.eventually(async () => (await jobOf(namespace))?.status?.ready, 1);
  await change({ suspend: true });
  await cluster.eventually(() => podsOf(namespace), []);
  expect((await jobOf(namespace))?.status?.failed).toBeUndefined();
  await change({ suspend: false, activeDeadlineSeconds: 1 });
  const late = ['FailureTarget DeadlineExceeded', 'Failed DeadlineExceeded'];
  await expect.poll(() => conditions(namespace), { timeout: 5000 }).toEqual(late);
  await cluster.eventually(() => podsOf(namespace), []);
});

it('a finished Job is deleted with its pods after its TTL', async () => {
  const namespace = await createJob('ok', { ttlSecondsAfterFinished: 0 });
  await cluster.gone(jobs, { namespace, name: 'work' });
  await cluster.eventually(() => podsOf(namespace), []);
});
