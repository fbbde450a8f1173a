import { expect, test } from 'vitest';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { assertKeepsData } from './invariants.ts';
import type { Action, Snapshot } from './snapshot.ts';

const pod = { metadata: { name: 'db-0', uid: 'pod' } } as Pod;
const bound = {
  metadata: { name: 'data-db-0' },
  spec: { volumeName: 'pv' },
  status: { phase: 'Bound' },
} as PersistentVolumeClaim;

function check(actions: Action[], persistentVolumeClaimRetentionPolicy = {}) {
  const set = { metadata: { uid: 'set' }, spec: { persistentVolumeClaimRetentionPolicy } };
  const snapshot = { set, pods: [pod], claim: () => bound } as unknown as Snapshot;
  return () =>
    assertKeepsData(snapshot, {
      stages: [{ step: 'replicas', order: 'serial', tasks: [{ ordinal: 0, actions }] }],
    });
}

const claims = { podName: 'db-0', create: [], update: [], terminating: [], conflicting: [] };
const create: Action = { type: 'create-pod', pod, claims };
const remove = (uid: string): Action => ({ type: 'delete-pod', name: 'db-0', uid, why: 'update' });

function ownedBy(kind: string, uid: string): Action {
  const metadata = {
    ...bound.metadata,
    ownerReferences: [{ apiVersion: 'v1', kind, name: 'db', uid }],
  };
  return { type: 'update-claims', claims: { ...claims, update: [{ ...bound, metadata }] } };
}

test('a plan may create a pod only after deleting the existing pod of the same name', () => {
  expect(check([create])).toThrow('does not exist when it is created');
  expect(check([remove('pod'), create])).not.toThrow();
});

test('only pods of the set are deleted, and only fenced ones by force', () => {
  expect(check([remove('stranger')])).toThrow('is a member of the set');
  expect(check([{ type: 'release-pod', pod, leaseSeconds: 30 }])).toThrow('is fenced');
});

test('a bound PVC is never deleted', () => {
  expect(check([{ type: 'delete-claim', claim: bound }])).toThrow('was never bound');
});

test('a PVC gets an owner only where the retention policy says Delete', () => {
  expect(check([ownedBy('Pod', 'pod')], { whenDeleted: 'Delete' })).toThrow('a Pod as owner');
  expect(check([ownedBy('OrdinalSet', 'set')], { whenScaled: 'Delete' })).toThrow('as owner');
  expect(check([ownedBy('Pod', 'pod')], { whenScaled: 'Delete' })).not.toThrow();
});
