import { expect, test } from 'vitest';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { claimUsageIn } from '../../read-claim-usage.ts';
import type { ClusterFacts } from '../facts.ts';
import { build, CRASHED, podNamed, textAbout, verdictOn } from '../objects.fixture.ts';
import { explainFullClaim } from './explain-full-volume.ts';

const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
const facts = {
  nowMs: 0,
  pods: [
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { namespace: 'shop', name: 'db-0' },
      spec: { volumes },
      status: { phase: 'Running' },
    },
  ],
  fills: new Map([['shop/data', { capacityBytes: 2 ** 26, availableBytes: 0 }]]),
} as unknown as ClusterFacts;

function adviceFor(storage: string, conditions: object[] = []) {
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: 'shop', name: 'data' },
    spec: { resources: { requests: { storage } } },
    status: { capacity: { storage: '64Mi' }, conditions },
  } as PersistentVolumeClaim;
  return explainFullClaim(claim, 'it', facts)[0]?.opens[0]?.commands[0]?.args.join(' ');
}

test('the advice for a full volume is to expand the PVC, then to check the resize, then to delete the pod', () => {
  expect(adviceFor('64Mi')).toContain(' 128Mi -n');
  expect(adviceFor('1Gi')).toBe('describe persistentvolumeclaim/data -n shop');
  const pending = { type: 'FileSystemResizePending', status: 'True' };
  expect(adviceFor('1Gi', [pending])).toBe('delete pod/db-0 -n shop');
});

test('no second expansion is advised on a measurement from before the first', () => {
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: 'shop', name: 'data' },
    spec: { resources: { requests: { storage: '128Mi' } } },
    status: { capacity: { storage: '128Mi' } },
  } as PersistentVolumeClaim;
  expect(explainFullClaim(claim, 'it', facts)).toMatchObject([{ opens: [{ commands: [] }] }]);
});

test('a volume without free inodes is reported as full, even if it has free space', () => {
  const claim = { metadata: { namespace: 'shop', name: 'data' }, kind: 'PersistentVolumeClaim' };
  const messagesFor = (inodesFree: number) => {
    const fill = { capacityBytes: 2 ** 26, availableBytes: 2 ** 25, inodes: 2048, inodesFree };
    const known = { ...facts, fills: new Map([['shop/data', fill]]) };
    return explainFullClaim(claim as PersistentVolumeClaim, 'it', known).map(
      (reason) => reason.message,
    );
  };
  expect(messagesFor(0)).toEqual(['it can take no more files: all of its 2048 inodes are used']);
  expect(messagesFor(500)).toEqual([]);
});

test('no expansion is advised for a volume that shares a full file system', () => {
  const fills = new Map([['shop/data', { capacityBytes: 2 ** 36, availableBytes: 0 }]]);
  const claim = {
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: 'shop', name: 'data' },
    status: { capacity: { storage: '64Mi' } },
  } as unknown as PersistentVolumeClaim;
  expect(explainFullClaim(claim, 'it', { ...facts, fills })).toMatchObject([
    { message: expect.stringContaining('shares a file system'), opens: [{ commands: [] }] },
  ]);
});

test("a full disk under the embedded cluster's volumes is named, although they report free space", () => {
  const own = build<PersistentVolumeClaim>('PersistentVolumeClaim', 'data', {
    status: { phase: 'Bound' },
  });
  const user = podNamed('db-0', { spec: { volumes } });
  const volume = [
    { pvcRef: { namespace: 'shop', name: 'data' }, capacityBytes: 1e9, availableBytes: 1e9 },
  ];
  const textFor = (availableBytes: number, isOrdinal: boolean) => {
    const pods = [{ podRef: { namespace: 'shop', name: 'db-0' }, volume }];
    const fills = claimUsageIn([{ node: { fs: { availableBytes } }, pods }]);
    return textAbout(user, { pods: [user], claims: [own], fills, isOrdinal });
  };
  expect(textFor(0, true)).toContain('data directory is full');
  expect(textFor(1e9, true)).not.toContain('full');
  expect(textFor(0, false)).not.toContain('full');
});

test('a nearly full volume is expanded if the log says that no space is left', () => {
  const status = { phase: 'Bound', capacity: { storage: '1G' } };
  const own = build<PersistentVolumeClaim>('PersistentVolumeClaim', 'data', { status });
  const user = podNamed('db-0', { spec: { volumes }, status: CRASHED });
  const logs = new Map([['shop/db-0/c', 'No space left on device']]);
  const verdictAt = (availableBytes: number) => {
    const fills = new Map([['shop/data', { capacityBytes: 1e9, availableBytes }]]);
    return verdictOn(user, { pods: [user], claims: [own], fills, logs });
  };
  expect(verdictAt(3e7)).toBe('down: VolumeFull, ContainerCrashes');
  expect(verdictAt(5e8)).toBe('down: ContainerCrashes');
});
