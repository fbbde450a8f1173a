import { expect, test } from 'vitest';
import type { ClusterFacts } from '../facts.ts';
import { explainCustom } from './explain-custom.ts';

function told(status: unknown, events: object[] = []) {
  const metadata = { name: 'shop', namespace: 'default', uid: 'u', generation: 2 };
  const object = { apiVersion: 'example.com/v1', kind: 'Db', metadata, status };
  const { severity, waits, notes } = explainCustom(object, {
    pods: [],
    events,
  } as unknown as ClusterFacts);
  return [severity, ...waits.map(({ message }) => message), ...(notes ?? [])];
}
const joining = { type: 'Ready', status: 'False', reason: 'Joining', message: 'shop-1 joins' };

test("a custom resource is explained with its operator's message, and a warning needs attention", () => {
  expect(told({ conditions: [joining] })).toEqual(['waiting', 'shop-1 joins']);
  const warning = { involvedObject: { uid: 'u' }, type: 'Warning', reason: 'Joining' };
  expect(told({ conditions: [joining] }, [warning])).toEqual(['down', 'shop-1 joins']);
});

test('a stalled object needs attention, also after the warning event has expired', () => {
  const stalled = { type: 'Stalled', status: 'True' };
  expect(told({ conditions: [joining, stalled] })).toEqual(['down', 'shop-1 joins']);
});

test.each([
  ['MemberLost', 'describe'],
  ['InvalidSpec', 'edit'],
])(
  'for a stalled custom resource with the reason %s, the suggested command is kubectl %s',
  (reason, verb) => {
    const conditions = [
      { ...joining, reason },
      { type: 'Stalled', status: 'True' },
    ];
    const object = {
      apiVersion: 'example.com/v1',
      kind: 'Db',
      metadata: { name: 'shop' },
      status: { conditions },
    };
    const { waits } = explainCustom(object, { pods: [] } as unknown as ClusterFacts);
    expect(waits[0]?.opens[0]?.commands.map(({ args }) => args[0])).toEqual([verb]);
  },
);

test('other false conditions become notes, unless False is the healthy value, as for Degraded', () => {
  const others = ['Repaired', 'Degraded'].map((type) => ({
    type,
    status: 'False',
    message: 'due',
  }));
  const conditions = [{ type: 'Ready', status: 'True' }, ...others];
  expect(told({ conditions })).toEqual(['well', 'not Repaired: due']);
});

test('a missing or outdated status is reported as not seen by an operator', () => {
  const unseen = expect.stringContaining('no operator');
  expect(told(undefined)).toEqual(['down', unseen]);
  expect(told({ observedGeneration: 1 })).toEqual(['down', unseen]);
  expect(told({ conditions: 'fine' })).toEqual(['well']);
});
