import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { planEviction, type PodResourceUsage, type ScarceResource } from './plan-eviction.ts';

const MIB = 2 ** 20;

/** `usedMiB`: of its only container. */
function use(
  name: string,
  usedMiB: number,
  { requests, priority, scratchMiB = 0 }: UseParts = {},
): PodResourceUsage<string> {
  const container = { name: 'main', ...(requests && { resources: { requests } }) };
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: { containers: [container], ...(priority === undefined ? {} : { priority }) },
  };
  const containers = new Map([['main', usedMiB * MIB]]);
  return { owner: name, pod, containers, elsewhere: scratchMiB * MIB };
}

interface UseParts {
  readonly requests?: Record<string, string>;
  readonly priority?: number;
  readonly scratchMiB?: number;
}

const plan = (
  freeMiB: number,
  uses: PodResourceUsage<string>[],
  resource: ScarceResource = 'memory',
) => planEviction(resource, { freeBytes: freeMiB * MIB, totalBytes: 8000 * MIB }, uses);

test('evicts no pod while the node is above the threshold', () => {
  expect(plan(101, [use('greedy', 5000)])).toBeUndefined();
});

test('evicts no pod if other programs cause the pressure and no eviction would end it', () => {
  expect(plan(60, [use('small', 80), use('smaller', 70)])).toBeUndefined();
  expect(plan(60, [use('small', 80), use('large', 90)])?.owner).toBe('large');
});

test('does not evict a pod whose usage is within its requests', () => {
  const modest = use('modest', 900, { requests: { memory: '1Gi' } });
  expect(plan(60, [modest])).toBeUndefined();
  expect(plan(60, [modest, use('greedy', 200)])?.owner).toBe('greedy');
});

test('evicts by lowest priority, then by usage above the request, and never a critical pod', () => {
  const uses = [
    use('asked', 900, { requests: { memory: '500Mi' } }),
    use('most', 500),
    use('important', 5000, { priority: 10 }),
    use('critical', 6000, { priority: 2_000_000_000 }),
  ];
  expect(plan(60, uses)?.owner).toBe('most');
  expect(plan(60, uses.slice(2))?.owner).toBe('important');
  expect(plan(60, uses.slice(3))).toBeUndefined();
});

test('an eviction has the reason and message that a kubelet gives', () => {
  const one = use('a', 200, { requests: { 'ephemeral-storage': '10Mi' }, scratchMiB: 30 });
  expect(plan(60, [one], 'ephemeral-storage')?.verdict).toEqual({
    reason: 'Evicted',
    message:
      'The node was low on resource: ephemeral-storage. ' +
      'Threshold quantity: 100Mi, available: 60Mi. ' +
      'Container main was using 200Mi, request is 10Mi, ' +
      'has larger consumption of ephemeral-storage. ',
    graceSeconds: 1,
  });
});
