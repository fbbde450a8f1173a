import { expect, test } from 'vitest';
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import type { Usage } from '../cluster/usage-history.ts';
import { claimView } from './claim-view.ts';

const claim: PersistentVolumeClaim = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data', namespace: 'shop' },
  status: { phase: 'Bound', capacity: { storage: '1000' } },
};

/** A sample each second. */
const usageOf = (disk: number[], room = 1e9): Usage => ({
  timesMs: disk.map((_, at) => 1000 * at),
  fills: new Map(),
  values: (figure) => (figure === 'disk' ? disk : [room]),
});

test.each([
  { what: 'steady growth', disk: [100, 110, 120, 130, 140, 150], fullInMs: 85_000 },
  { what: 'one large write among small ones', disk: [100, 110, 480, 490, 500], fullInMs: 50_000 },
  { what: 'one write', disk: [100, 100, 500, 500, 500], fullInMs: undefined },
  { what: 'growth that is cleaned up', disk: [100, 110, 120, 130, 100], fullInMs: undefined },
  { what: 'a time without a pod', disk: [100, 110, NaN, 130, 140, 150], fullInMs: 85_000 },
  { what: 'a volume that is full', disk: [970, 980, 990, 1000], fullInMs: undefined },
])('the time until a volume is full is forecast for $what', ({ disk, fullInMs }) => {
  expect(claimView(claim, usageOf(disk)).fullInMs).toBe(fullInMs);
});

test("a volume's fill level is that of its PVC or its file system, whichever has less free space", () => {
  expect(claimView(claim, usageOf([250])).full).toBe(25);
  expect(claimView(claim, usageOf([250], 0)).full).toBe(100);
  expect(claimView(claim, usageOf([])).full).toBe(undefined);
});

test('a volume that shares its file system has no usage of its own', () => {
  const fills = new Map([['shop/data', { capacityBytes: 8e10, availableBytes: 5e10 }]]);
  const view = claimView(claim, { ...usageOf([3e10, 3.1e10, 3.2e10, 3.3e10], 5e10), fills });
  expect(view).toMatchObject({
    usedBytes: undefined,
    full: undefined,
    fullInMs: undefined,
    sharedFreeBytes: 5e10,
  });
});

test('a file system that is larger than its small PVC is as full as df says', () => {
  const fills = new Map([['shop/data', { capacityBytes: 3300, availableBytes: 2200 }]]);
  expect(claimView(claim, { ...usageOf([1100], 2200), fills }).full).toBe(34);
});
