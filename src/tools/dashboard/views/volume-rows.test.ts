import { expect, test } from 'vitest';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { volumeRows } from './volume-rows.ts';
import { claimNamed, noUsage, workloadOf } from './workloads.fixture.ts';

test('a volume is shown as left behind if no pod uses it and it is not kept for a member', () => {
  const spec = { replicas: 2, ordinals: { offline: [1] } };
  const { set, pods, claims } = workloadOf(spec, { pods: [0], claims: [0, 1, 2] });
  const released: PersistentVolume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'pv-1' },
    spec: { claimRef: { namespace: 'shop', name: 'old' } },
    status: { phase: 'Released' },
  };
  const others = [claimNamed('my-data-old-queue-0', { app: 'old-queue' }), claimNamed('scratch')];
  const facts = { sets: [set], pods, claims: [...claims, ...others], volumes: [released] };
  expect(
    volumeRows(facts, noUsage).map(({ name, isLeft, whose }) => [name, isLeft, whose]),
  ).toEqual([
    ['data-db-2', true, expect.stringContaining('from db-2, which was scaled down')],
    ['my-data-old-queue-0', true, 'probably left by old-queue-0, whose set no longer exists'],
    ['pv-1', true, 'released by the deleted PVC shop/old'],
    ['scratch', true, 'no pod uses it'],
    ['data-db-0', false, 'used by db-0'],
    ['data-db-1', false, 'kept for db-1'],
  ]);
});
