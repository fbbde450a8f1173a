import { expect, test } from 'vitest';
import type { PersistentVolumeClaim } from '../core/api/generated/types.ts';
import { fillOf } from './df.ts';

const claim = (name: string): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'shop', name },
  spec: { resources: { requests: { storage: '1Gi' } } },
});

test('a PVC has the usage of its mount, and its pods; without a mount it has only its size', () => {
  const pvcRef = { namespace: 'shop', name: 'data' };
  const inodes = { inodes: 10, inodesFree: 1 };
  const volume = [{ pvcRef, capacityBytes: 100, usedBytes: 40, availableBytes: 50, ...inodes }, {}];
  const told = [
    { pods: ['a', 'b'].map((name) => ({ podRef: { namespace: 'default', name }, volume })) },
    {},
  ];
  expect(fillOf([claim('data'), claim('unused')], told)).toEqual([
    {
      namespace: 'shop',
      claim: 'data',
      capacityBytes: 100,
      usedBytes: 40,
      availableBytes: 50,
      inodesUsed: 9,
      inodesFree: 1,
      pods: ['a', 'b'],
    },
    { namespace: 'shop', claim: 'unused', capacityBytes: 2 ** 30, pods: [] },
  ]);
});
