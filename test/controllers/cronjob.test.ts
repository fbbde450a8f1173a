// A cron job over a real API. Nobody waits for the clock: the test moves the last start back.
import { expect, it } from 'vitest';
import { cronJobs, jobs } from '../../src/core/api/other-resources.ts';
import { formatTime } from '../../src/core/base/pure/time.ts';
import { useCluster } from './control-plane.ts';
import { simulatePods } from './simulated-pods.ts';

const cluster = useCluster({ controllers: '*' });
simulatePods(cluster, () => 'succeeded');

it('a CronJob starts a missed run, and records its success', async () => {
  const namespace = await cluster.namespace('cron');
  const name = { namespace, name: 'tick' };
  const api = cluster.client.resource(cronJobs);
  const containers = [{ name: 'c', image: 'ok' }];
  const template = { spec: { restartPolicy: 'Never', containers } };
  await cluster.create(cronJobs, {
    metadata: name,
    spec: { schedule: '@hourly', suspend: true, jobTemplate: { spec: { template } } },
  });
  const status = { lastScheduleTime: formatTime(Date.now() - 2 * 3_600_000) };
  await api.patch({ ...name, subresource: 'status' }, { type: 'merge', body: { status } });
  await api.patch(name, { type: 'merge', body: { spec: { suspend: false } } });
  const succeeded = async () => (await api.get(name)).status?.lastSuccessfulTime !== undefined;
  await cluster.eventually(succeeded, true);
  await cluster.eventually(async () => (await api.get(name)).status?.active, undefined);
  const { items } = await cluster.client.resource(jobs).list({ namespace });
  expect(items.map(({ metadata }) => metadata.name)).toEqual([
    expect.stringMatching(/^tick-[0-9]+$/),
  ]);
});
