import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { forDryRun, holdsWithout } from './next-admission.ts';

const present = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'db-0' },
  spec: { containers: [{ name: 'main', resources: { requests: { cpu: '500m' } } }] },
} as Pod;

const exceeded = (requested: string, used: string, limited: string) =>
  `exceeded quota: team, requested: ${requested}, used: ${used}, limited: ${limited}`;

test.for([
  [exceeded('pods=1', 'pods=3', 'pods=3'), false],
  [exceeded('cpu=500m,pods=1', 'cpu=2,pods=3', 'cpu=2,pods=3'), false],
  [exceeded('cpu=600m', 'cpu=2', 'cpu=2100m'), false],
  // The next pod is larger, or the quota has been lowered since the pods started.
  [exceeded('cpu=1,pods=1', 'cpu=2,pods=3', 'cpu=2,pods=3'), true],
  [exceeded('pods=1', 'pods=3', 'pods=2'), true],
  ['failed quota: team: must specify limits.cpu for: main', true],
  ['admission webhook "audit.example" does not support dry run', false],
] as const)('once the present pod is gone, "%s" holds: %s', ([refusal, holds]) => {
  expect(holdsWithout(refusal, present)).toBe(holds);
});

test('a full quota holds in a cluster that has no pod to replace', () => {
  expect(holdsWithout(exceeded('pods=1', 'pods=3', 'pods=3'), undefined)).toBe(true);
});

test('the dry run needs no permission for the finalizers of the owner', () => {
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: '1' };
  const metadata = { ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: true }] };
  expect(forDryRun({ metadata }).metadata?.ownerReferences).toEqual([
    { ...owner, controller: true },
  ]);
});
