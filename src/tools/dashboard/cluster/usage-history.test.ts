import { expect, test } from 'vitest';
import { systemClock } from '../../../core/base/clock.ts';
import { claimView } from '../views/claim-view.ts';
import { UsageHistory } from './usage-history.ts';

const GIB = 2 ** 30;

test.each([
  ['a disk of its own', { capacityBytes: GIB, usedBytes: GIB / 2, availableBytes: GIB / 2 }, 50],
  [
    'a folder of a large disk',
    { capacityBytes: 90 * GIB, usedBytes: 20 * GIB, availableBytes: 70 * GIB },
    undefined,
  ],
])('after its pod is gone, a volume that is %s is not shown as full', async (_, stats, full) => {
  const metadata = { namespace: 'shop', name: 'data' };
  const status = { capacity: { storage: '1Gi' } };
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, status };
  const summaries = [
    { pods: [{ podRef: metadata, volume: [{ pvcRef: metadata, ...stats }] }] },
    {},
  ];
  const stopping = new AbortController();
  const cache = {
    synced() {},
    changed: () => summaries.length === 0 && stopping.abort(),
    kinds: {
      pods: {},
      nodes: { list: () => [{ metadata }] },
      claims: { lister: { get: () => claim } },
    },
  };
  const client = { transport: { request: async () => summaries.shift() } };
  const clock = {
    now: () => 0,
    schedule: (_ms: number, run: () => void) => systemClock.schedule(0, run),
  };
  const usage = new UsageHistory({ client, clock, cache } as never);
  await usage.run(stopping.signal);
  expect(claimView(claim, usage).full).toBe(full);
});
