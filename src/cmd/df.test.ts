import { expect, test } from 'vitest';
import type { PersistentVolumeClaim } from '../core/api/generated/types.ts';
import { claimUsagesOf } from './df.ts';

const claim = (name: string): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'shop', name },
  spec: { resources: { requests: { storage: '1Gi' } } },
});

test('df reports the usage and pods of a mounted PVC, and only the capacity of an unmounted one', () => {
  const pvcRef = { namespace: 'shop', name: 'data' };
  const inodes = { inodes: 10, inodesFree: 1 };
  const volume = [{ pvcRef, capacityBytes: 100, usedBytes: 40, availableBytes: 50, ...inodes }, {}];
  const told = [
    { pods: ['a', 'b'].map((name) => ({ podRef: { namespace: 'default', name }, volume })) },
    {},
  ];
  expect(claimUsagesOf([claim('data'), claim('unused')], told)).toEqual([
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

const GIB = 2 ** 30;
const disk = (size: number, free: number) => ({
  capacityBytes: size * GIB,
  usedBytes: (size - free) * GIB,
  availableBytes: free * GIB,
});

test.each([
  { what: 'a much larger file system', volume: disk(80, 50), node: disk(20, 5), isShared: true },
  { what: "the node's small disk", volume: disk(1, 0.5), node: disk(1, 0.49), isShared: true },
  { what: "a disk as large as the node's", volume: disk(1, 0.9), node: disk(1, 0.2) },
  { what: 'a disk that was rounded up', volume: disk(1.2, 1), node: disk(20, 5) },
])(
  'df reports whether a 1Gi PVC shares its file system when it is on $what',
  ({ volume, node, isShared }) => {
    const pvcRef = { namespace: 'shop', name: 'data' };
    const pods = [{ podRef: { namespace: 'shop', name: 'a' }, volume: [{ pvcRef, ...volume }] }];
    const [fill] = claimUsagesOf([claim('data')], [{ node: { fs: node }, pods }]);
    const { availableBytes } = volume;
    const figures = isShared
      ? { capacityBytes: GIB, availableBytes, sharesFileSystem: true }
      : volume;
    expect(fill).toEqual({ namespace: 'shop', claim: 'data', pods: ['a'], ...figures });
  },
);
