import { expect, test } from 'vitest';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import type { Client } from '../../core/client/client.ts';
import { verifiedRolloutState } from './checked-state.ts';

const counts = { replicas: 2, updatedReplicas: 2, availableReplicas: 2 };
const set = {
  kind: 'StatefulSet',
  metadata: { namespace: 'default', name: 'db', uid: 'db', generation: 1 },
  spec: { replicas: 2, selector: { matchLabels: { app: 'db' } } },
  status: { observedGeneration: 1, ...counts },
} as unknown as AnySet;

const pod = (uid: string, ready: string) => ({
  metadata: { ownerReferences: [{ uid, controller: true }] },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: ready }] },
});

test.each([
  ['both pods are ready', [pod('db', 'True'), pod('db', 'True')], 'Complete'],
  ['a pod is missing', [pod('db', 'True')], 'Running'],
  ['a pod is not ready', [pod('db', 'True'), pod('db', 'False')], 'Running'],
  ['a pod belongs to another set', [pod('db', 'True'), pod('other', 'True')], 'Running'],
])('a rollout status of Complete is verified against the pods when %s', async (_, items, phase) => {
  const client = { resource: () => ({ list: async () => ({ items }) }) } as unknown as Client;
  const { signal } = new AbortController();
  expect(await verifiedRolloutState({ client, signal }, set)).toMatchObject({ phase });
});
