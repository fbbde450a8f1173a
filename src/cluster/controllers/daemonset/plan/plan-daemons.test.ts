import { expect, test } from 'vitest';
import type { DaemonSet, Node, Pod, Taint } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { daemonPod, nodeOf } from './daemon-pod.ts';
import { daemonStatus } from './daemon-status.ts';
import { daemonViewOf } from './daemon-view.ts';
import { planDaemons } from './plan-daemons.ts';

const NOW_MS = Date.parse('2026-01-01T12:00:00Z');

function setOf(rollingUpdate: object = { maxUnavailable: 1 }, spec: object = {}): DaemonSet {
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: 'agent', namespace: 'shop', uid: 'agent-uid', generation: 3 },
    spec: {
      selector: { matchLabels: { app: 'agent' } },
      template: { metadata: { labels: { app: 'agent' } }, spec: { containers: [], ...spec } },
      updateStrategy: { type: 'RollingUpdate', rollingUpdate },
    },
  };
}

function nodeNamed(name: string, taints: Taint[] = [], labels: Record<string, string> = {}): Node {
  return { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, spec: { taints } };
}

interface Look {
  hash?: string;
  phase?: string;
  ready?: boolean;
  going?: boolean;
}

/** A pod on a node, named for both. */
function podOn(node: string, look: Look = {}): Pod {
  const { hash = 'new', phase = 'Running', ready = true, going = false } = look;
  const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False' }];
  const pod = daemonPod(setOf(), node, hash);
  return {
    ...pod,
    metadata: {
      ...pod.metadata,
      name: `${node}-${hash}`,
      ...(going ? { deletionTimestamp: '2026-01-01T11:59:59Z' } : {}),
    },
    spec: { containers: [], ...pod.spec, nodeName: node },
    status: { phase, conditions },
  };
}

function decide(set: DaemonSet, nodes: Node[], pods: Pod[], waitMs = 0) {
  const view = daemonViewOf({ set, hash: 'new', nodes, pods, nowMs: NOW_MS });
  const plan = planDaemons(view, () => waitMs);
  return { ...plan, remove: plan.remove.map(nameOf), status: daemonStatus(view) };
}

const three = ['a', 'b', 'c'].map((name) => nodeNamed(name));

test('every node gets a pod that is pinned to it', () => {
  expect(decide(setOf(), three, [podOn('b')])).toMatchObject({ create: ['a', 'c'], remove: [] });
  const pod = daemonPod(setOf(), 'a', 'new');
  expect([pod.spec?.nodeName, nodeOf(pod)]).toEqual([undefined, 'a']);
});

test('taints and nodeSelector limit the nodes that get a pod, but a NoSchedule taint removes no running pod', () => {
  const taint = (key: string, effect: string): Taint => ({ key, effect });
  const nodes = [
    nodeNamed('cordoned', [taint('node.kubernetes.io/unschedulable', 'NoSchedule')]),
    nodeNamed('kept', [taint('mine', 'NoSchedule')]),
    nodeNamed('cleared', [taint('mine', 'NoExecute')]),
  ];
  const plan = decide(setOf(), nodes, [podOn('kept'), podOn('cleared')]);
  expect(plan).toMatchObject({ create: ['cordoned'], remove: ['cleared-new'] });
  expect(plan.status).toMatchObject({ desiredNumberScheduled: 1, numberMisscheduled: 2 });
  const ssd = setOf({}, { nodeSelector: { disk: 'ssd' } });
  const some = [nodeNamed('x'), nodeNamed('y', [], { disk: 'ssd' })];
  expect(decide(ssd, some, []).create).toEqual(['y']);
});

test('an update replaces one pod at a time, and an unready old pod first', () => {
  const old = { hash: 'old' };
  const pods = [podOn('a', old), podOn('b', old), podOn('c', old)];
  expect(decide(setOf(), three, pods).remove).toEqual(['a-old']);
  const broken = [podOn('a', old), podOn('b', { ...old, ready: false }), podOn('c', old)];
  expect(decide(setOf(), three, broken).remove).toEqual(['b-old']);
  const waiting = [podOn('a', { ready: false }), podOn('b', old), podOn('c', old)];
  expect(decide(setOf(), three, waiting).remove).toEqual([]);
});

test('with maxSurge, the old pod is deleted only after the new pod is ready', () => {
  const surge = setOf({ maxSurge: 1, maxUnavailable: 0 });
  const old = { hash: 'old' };
  const pods = [podOn('a', old), podOn('b', old), podOn('c', old)];
  expect(decide(surge, three, pods)).toMatchObject({ create: ['a'], remove: [] });
  const starting = [...pods, podOn('a', { ready: false })];
  expect(decide(surge, three, starting)).toMatchObject({ create: [], remove: [] });
  expect(decide(surge, three, [...pods, podOn('a')]).remove).toEqual(['a-old']);
});

test('a failed pod is deleted for replacement, but not during its back-off', () => {
  const pods = [podOn('a', { phase: 'Failed' })];
  const [first] = three;
  const nodes = first ? [first] : [];
  expect(decide(setOf(), nodes, pods)).toMatchObject({ remove: ['a-new'], failed: ['a'] });
  expect(decide(setOf(), nodes, pods, 2000)).toMatchObject({ remove: [], waitMs: 2000 });
  expect(decide(setOf(), nodes, [podOn('a', { going: true })]).create).toEqual([]);
});
