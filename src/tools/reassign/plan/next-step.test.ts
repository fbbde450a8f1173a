import { expect, test } from 'vitest';
import { nextStep, type ReassignState } from './next-step.ts';

const REQUEST = { namespace: 'shop', from: 'old', to: 'new' };
const old = { metadata: { name: 'old', uid: '1' } };
const volume = { metadata: { name: 'pv' }, spec: { claimRef: { uid: '1' } } };
const pod = (name: string, phase: string) => ({ metadata: { name }, status: { phase } });
const stepWith = (more: object) =>
  nextStep({ old, volume, users: [], ...more } as unknown as ReassignState, REQUEST);

test('reassign advises deleting finished pods that use the PVC, and scaling down running ones', () => {
  const users = [pod('a', 'Succeeded'), pod('b', 'Failed')];
  expect(stepWith({ users })).toMatchObject({
    problem: 'pod a, b has finished, but keeps PVC old from being deleted',
    action: 'run `kubectl delete pod a b -n shop`, and then this again',
  });
  expect(stepWith({ users: [...users, pod('c', 'Running')] })).toMatchObject({
    problem: 'pod c uses PVC old',
    action:
      'scale its workload to zero; if that is a set with whenScaled: Delete, change that to Retain first, or the scale-down deletes its PVCs',
  });
});

test('reassign refuses if a PVC with the new name already exists, because it may contain data', () => {
  expect(stepWith({ next: { metadata: { name: 'new' } } })).toMatchObject({
    problem: 'PVC new already exists, and may have the only copy of your data',
  });
});
