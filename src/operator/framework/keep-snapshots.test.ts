import { expect, test } from 'vitest';
import { nameOf } from '../../core/api/meta/object.ts';
import { volumeSnapshots } from '../../core/api/snapshot/snapshot-resources.ts';
import { keepSnapshots, type SnapshotOptions } from './keep-snapshots.ts';
import { fakeCluster } from './testing/fake-cluster.ts';

const HOUR_MS = 3_600_000;

function setUp() {
  const cluster = fakeCluster();
  const usual = { keep: 1, labels: { app: 'db' }, source: async () => 'data-db-1' };
  const all = () => cluster.api.list(volumeSnapshots);
  return {
    ...cluster,
    names: () => all().map(nameOf),
    keep: (options: Partial<SnapshotOptions>) =>
      keepSnapshots(cluster.owner, { ...usual, ...options }, cluster),
    finishAll: async () => {
      for (const snapshot of all())
        await cluster.client
          .resource(volumeSnapshots)
          .updateStatus({ ...snapshot, status: { readyToUse: true } });
    },
  };
}

test('a scheduled snapshot is deleted only once the next one is ready, and a manually requested one is kept', async () => {
  const { keep, clock, names, finishAll } = setUp();
  const schedule = '@hourly';
  await keep({ request: 'manual' });
  clock.advance(HOUR_MS);
  await keep({ schedule });
  await finishAll();
  const before = names();
  clock.advance(HOUR_MS);
  await keep({ schedule });
  await keep({ schedule });
  const [newest] = names().filter((name) => !before.includes(name));
  expect(names()).toHaveLength(3);
  await finishAll();
  expect(await keep({ schedule })).toBe(`The latest snapshot is ${newest}`);
  expect(names()).toEqual([newest, 'db-manual']);
});

test('a scheduled snapshot that has failed is deleted once a newer one is ready', async () => {
  const { keep, clock, names, api, client } = setUp();
  const options = { schedule: '@hourly', keep: 3 };
  const take = async (status: object) => {
    clock.advance(HOUR_MS);
    await keep(options);
    const newest = api.list(volumeSnapshots).at(-1)!;
    await client.resource(volumeSnapshots).updateStatus({ ...newest, status });
    await keep(options);
    return nameOf(newest);
  };
  const failed = { readyToUse: false, error: { message: 'no such class' } };
  await take(failed);
  const uploading = await take({ readyToUse: false });
  expect(names()).toHaveLength(2);
  const later = [await take({ readyToUse: true }), await take(failed)];
  expect(names()).toEqual([uploading, ...later]);
});

test('no snapshot is taken while the operator has no source member, or if the schedule is invalid', async () => {
  const { keep, names } = setUp();
  const waiting = { reason: 'Waiting', message: 'no secondary is ready' };
  expect(await keep({ request: 'now', source: async () => waiting })).toBe(waiting);
  expect(await keep({ schedule: 'nightly' })).toMatchObject({ reason: 'InvalidSpec' });
  expect(names()).toEqual([]);
});
