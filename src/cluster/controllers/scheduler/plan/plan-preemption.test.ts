import { expect, it } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { buildCluster, buildNode, buildPod } from './cluster.fixture.ts';
import { planPreemption } from './plan-preemption.ts';
import { schedulerPodInfo } from './pod-facts.ts';

/** A pod on a node; those called `db…` are protected by a disruption budget. */
function placed(name: string, priority: number, cpu: string): Pod {
  return buildPod(name, { requests: { cpu }, spec: { priority, nodeName: 'somewhere' } });
}

const going = (pod: Pod): Pod => ({
  ...pod,
  metadata: { ...pod.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
});

const high = buildPod('high', { requests: { cpu: '2' }, spec: { priority: 100 } });

/** `node: victims`, for nodes of four cores called a, b … */
function plan(pod: Pod, ...nodes: readonly Pod[][]): string | undefined {
  const cluster = buildCluster(
    nodes.map((pods, index) => [buildNode('abc'.charAt(index)), pods] as [never, Pod[]]),
  );
  const isProtected = (other: Pod) => nameOf(other).startsWith('db');
  const found = planPreemption(schedulerPodInfo(pod), cluster, isProtected);
  return found && `${found.node}: ${found.victims.map(nameOf).join(' ')}`.trim();
}

it('preemption evicts as few pods as possible, those of low priority first', () => {
  const pods = [placed('x', 5, '1'), placed('y', 1, '1'), placed('z', 3, '2')];
  expect(plan(high, pods)).toBe('a: z');
  expect(plan(high, [placed('x', 5, '2'), placed('y', 1, '2')])).toBe('a: y');
});

it('preemption spares pods of equal priority and unscheduled ones, and obeys policy Never', () => {
  expect(plan(high, [placed('x', 100, '4')])).toBeUndefined();
  expect(plan(high, [buildPod('x', { requests: { cpu: '4' } })])).toBeUndefined();
  const polite = { ...high, spec: { ...high.spec, preemptionPolicy: 'Never' } } as Pod;
  expect(plan(polite, [placed('x', 1, '4')])).toBeUndefined();
});

it('preemption prefers a node where no PDB is violated, and then the node with the lowest-priority victims', () => {
  expect(plan(high, [placed('db', 1, '4')], [placed('x', 9, '4')])).toBe('b: x');
  expect(plan(high, [placed('x', 9, '4')], [placed('y', 5, '4')])).toBe('b: y');
});

it('preemption waits for terminating pods instead of evicting more', () => {
  expect(plan(high, [placed('x', 1, '4')], [going(placed('y', 5, '4'))])).toBe('b:');
});
