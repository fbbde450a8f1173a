import { expect, test } from 'vitest';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import type { Client } from '../../core/client/client.ts';
import { stopOrStartSets } from './stop-sets.ts';

const setOf = (stopped: boolean | undefined, status: object = {}) =>
  ({
    metadata: { namespace: 'shop', name: 'db', generation: 2 },
    spec: { stopped },
    status: { observedGeneration: 2, replicas: 0, ...status },
  }) as AnySet;

const RECORD = { stop: { members: '0-2' } };

/** `stored` is what the API server makes of a patch. */
function stateOf(stopped: boolean, set: AnySet, stored = set) {
  const client = {
    resource: () => ({ patch: () => Promise.resolve(stored) }),
  } as unknown as Client;
  const database = { spec: { stopped, members: 1 }, status: { runningSpec: { members: 3 } } };
  return stopOrStartSets(database, [set], { client });
}

test.each([
  ['Stopping', 'pods exist', setOf(true, { ...RECORD, replicas: 1 })],
  ['Stopping', 'the controller has not seen the field', setOf(true, { observedGeneration: 1 })],
  ['Stopped', 'the pods are gone', setOf(true, RECORD)],
])('a stopped database reports %s when %s', async (reason, _when, set) => {
  expect(await stateOf(true, set)).toMatchObject({
    stopped: { reason },
    runningSpec: { members: 3 },
  });
});

test('a database keeps its earlier spec until its members are back', async () => {
  const starting = await stateOf(false, setOf(true, RECORD), setOf(undefined, RECORD));
  expect(starting).toMatchObject({ object: { spec: { members: 3 } }, starting: {} });
  expect(await stateOf(false, setOf(undefined))).toEqual({
    object: expect.objectContaining({ spec: { stopped: false, members: 1 } }),
    runningSpec: { members: 1 },
  });
});
