import { expect, test } from 'vitest';
import { allocatableOf } from './node-rows.ts';

const node = (name: string, bootID: string) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name },
  status: { capacity: { cpu: '2' }, allocatable: { cpu: '1500m' }, nodeInfo: { bootID } },
});

test('the capacity shown for nodes on one machine does not exceed that of the machine', () => {
  const total = (...ids: string[]) =>
    allocatableOf(ids.map((id, at) => node(`node-${at}`, id)) as never, 'cpu');
  expect([total('a', 'a', 'a'), total('a', 'b'), total('', '')]).toEqual([2, 3, 3]);
});
