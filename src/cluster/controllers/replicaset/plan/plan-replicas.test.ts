import { expect, test } from 'vitest';
import type { Pod, ReplicaSet } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { planReplicas } from './plan-replicas.ts';
import { nextAvailabilityMs, replicaStatus } from './replica-status.ts';

const NOW_MS = Date.UTC(2026, 0, 1, 12);
const agoText = (seconds: number) => new Date(NOW_MS - seconds * 1000).toISOString();

interface Look {
  node?: string;
  readySeconds?: number;
  cost?: string;
  restarts?: number;
  createdSeconds?: number;
}

function podOf(name: string, look: Look = {}): Pod {
  const { node = 'a', readySeconds, cost, restarts = 0, createdSeconds = 3600 } = look;
  const lastTransitionTime = agoText(readySeconds ?? 0);
  const ready = { type: 'Ready', status: 'True', lastTransitionTime };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      uid: name,
      labels: { app: 'web' },
      creationTimestamp: agoText(createdSeconds),
      ...(cost === undefined
        ? {}
        : { annotations: { 'controller.kubernetes.io/pod-deletion-cost': cost } }),
    },
    spec: { containers: [], ...(node === '' ? {} : { nodeName: node }) },
    status: {
      phase: node === '' ? 'Pending' : 'Running',
      conditions: readySeconds === undefined ? [] : [ready],
      containerStatuses: [
        { name: 'c', ready: true, image: 'i', imageID: 'i', restartCount: restarts },
      ],
    },
  };
}

const removed = (active: Pod[], replicas: number, related = active) =>
  planReplicas({ replicas, active, related, nowMs: NOW_MS }).remove.map(nameOf);

test('missing pods are created, at most 500 in one sync', () => {
  const question = { active: [podOf('one')], related: [], nowMs: NOW_MS };
  expect(planReplicas({ ...question, replicas: 3 })).toEqual({ create: 2, remove: [] });
  expect(planReplicas({ ...question, replicas: 2000 }).create).toBe(500);
});

test('a scale-down deletes unscheduled, unready, young and restarted pods first, and high pod-deletion-cost last', () => {
  const pods = [
    podOf('old', { readySeconds: 3000 }),
    podOf('costly', { readySeconds: 10, cost: '5' }),
    podOf('restarted', { readySeconds: 3000, restarts: 2 }),
    podOf('young', { readySeconds: 10 }),
    podOf('unready'),
    podOf('unscheduled', { node: '' }),
  ];
  const order = ['unscheduled', 'unready', 'young', 'restarted', 'old', 'costly'];
  expect(removed(pods, 0)).toEqual(order);
  expect(removed(pods, 4)).toEqual(order.slice(0, 2));
});

test('a scale-down prefers a pod on a node with more pods of the same owner', () => {
  const here = podOf('here', { readySeconds: 9 });
  const there = podOf('there', { readySeconds: 9, node: 'b' });
  const sibling = podOf('sibling', { node: 'b', readySeconds: 9 });
  expect(removed([here, there], 1, [here, there, sibling])).toEqual(['there']);
});

test('a scale-down deletes an unavailable pod before an available one on a crowded node', () => {
  const crowded = ['one', 'two'].map((name) => podOf(name, { readySeconds: 40 }));
  const active = [...crowded, podOf('new', { readySeconds: 10, node: 'b' })];
  const question = { replicas: 2, active, related: active, minReadySeconds: 30, nowMs: NOW_MS };
  expect(planReplicas(question).remove.map(nameOf)).toEqual(['new']);
});

const set: ReplicaSet = {
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { name: 'web', generation: 2 },
  spec: {
    replicas: 2,
    minReadySeconds: 30,
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web', more: 'yes' } } },
  },
};

test('the status counts ready pods, and available ones after minReadySeconds', () => {
  const active = [podOf('old', { readySeconds: 40 }), podOf('new', { readySeconds: 10 })];
  const pods = { active, terminating: [podOf('going')] };
  expect(replicaStatus(set, { pods, failure: undefined, nowMs: NOW_MS })).toEqual({
    replicas: 2,
    fullyLabeledReplicas: 0,
    readyReplicas: 2,
    availableReplicas: 1,
    terminatingReplicas: 1,
    observedGeneration: 2,
  });
  expect(nextAvailabilityMs(set, pods, NOW_MS)).toBe(20_000);
});

test('a failure to create pods sets the condition ReplicaFailure', () => {
  const pods = { active: [], terminating: [] };
  const { conditions } = replicaStatus(set, { pods, failure: 'no quota', nowMs: NOW_MS });
  expect(conditions).toMatchObject([{ type: 'ReplicaFailure', reason: 'FailedCreate' }]);
});
