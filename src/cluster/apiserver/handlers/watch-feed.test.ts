// Watchers that read slowly, or not at all, receive the same events as others.
import fc from 'fast-check';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createMemoryStore } from '../../storage/memory-store.ts';
import { MASTERS_GROUP } from '../api-request.ts';
import { createTestApi, type TestApi } from '../testing/test-api.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
let api: TestApi;

beforeEach(async () => void (api = await createTestApi()));
afterEach(() => api.store.stop());

/** A watcher that is full after each delivery until it reads. */
async function slowWatch(query: string) {
  const response = await api.handler({
    method: 'GET',
    path: MAPS,
    query: new URLSearchParams(`watch=true&${query}`),
    user: { name: 'slow', uid: '', groups: [MASTERS_GROUP] },
    body: undefined,
    contentType: '',
    userAgent: 'slow',
    signal: () => new AbortController().signal,
  });
  if (response.kind !== 'watch') throw new Error('no watch');
  const state = { isFull: false, told: [] as string[], deliveries: 0, hasEnded: false };
  const watch = response.open({
    events(events) {
      state.isFull = true;
      state.deliveries += 1;
      for (const { type, stored } of events) {
        const { name = '', resourceVersion = '' } = stored.object.metadata;
        state.told.push(type === 'ERROR' ? type : `${type} ${name} ${resourceVersion}`);
      }
    },
    end: () => (state.hasEnded = true),
    isFull: () => state.isFull,
  });
  const read = () => {
    state.isFull = false;
    watch.resume?.();
  };
  return { state, read, stop: () => watch.stop() };
}

const map = (name: string, size = 10) => ({
  metadata: { name, labels: { size: size > 1000 ? 'large' : 'small' } },
  data: { text: 'x'.repeat(size) },
});

test('API-508: a slow watcher gets the existing objects in portions, and then all later events', async () => {
  for (const name of ['a', 'b', 'c', 'd']) await api.ok(`POST ${MAPS}`, map(name, 50_000));
  const all = 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true';
  const { state, read, stop } = await slowWatch(all);
  expect(state.told).toHaveLength(2);
  await api.ok(`DELETE ${MAPS}/d`);
  await api.ok(`PATCH ${MAPS}/a`, { data: { text: 'new' } });
  const { resourceVersion } = (await api.ok(`GET ${MAPS}/a`)).metadata;
  while (state.isFull) read();
  stop();
  const revision = Number(resourceVersion);
  // The initial state, then the later changes.
  expect(state.told.map((line) => line.replace(/ \d+$/, ''))).toEqual([
    'ADDED a',
    'ADDED b',
    'ADDED c',
    'ADDED d',
    'BOOKMARK ',
    'DELETED d',
    'MODIFIED a',
  ]);
  expect(state.told.at(-3)).toBe(`BOOKMARK  ${revision - 2}`);
  expect(state.deliveries).toBe(3);
});

test('API-508: a watcher receives the same events as others, however fast it reads', async () => {
  const step = fc.oneof(
    fc.record({ do: fc.constant('put'), name: fc.nat(5), size: fc.constantFrom(10, 40_000) }),
    fc.record({ do: fc.constant('delete'), name: fc.nat(5) }),
    fc.record({ do: fc.constant('read') }),
  );
  const run = async (steps: readonly { do: string; name?: number; size?: number }[]) => {
    await api.ok(`DELETE ${MAPS}`);
    const fast = await api.watch(`${MAPS}?watch=true&labelSelector=size%3Dlarge`);
    const slow = await slowWatch('labelSelector=size%3Dlarge');
    for (const { do: what, name, size = 0 } of steps) {
      if (what === 'read') slow.read();
      else if (what === 'delete') await api.call(`DELETE ${MAPS}/m${name}`);
      else {
        const body = map(`m${name}`, size);
        const { code } = await api.call(`POST ${MAPS}`, { body });
        if (code === 409) await api.ok(`PUT ${MAPS}/m${name}`, body);
      }
    }
    while (slow.state.isFull) slow.read();
    const told = fast.events.map((event) => `${event.type} ${event.name} ${event.resourceVersion}`);
    fast.stop();
    slow.stop();
    expect(slow.state.told).toEqual(told);
  };
  await fc.assert(fc.asyncProperty(fc.array(step, { maxLength: 40 }), run), {
    seed: 22,
    numRuns: 60,
  });
});

test('API-514: a client that resumes after the history was compacted has to list again', async () => {
  await api.store.stop();
  api = await createTestApi({ store: createMemoryStore({ historyLimit: 5 }) });
  const { state, read } = await slowWatch('');
  for (let count = 0; count < 10; count++) await api.ok(`POST ${MAPS}`, map(`m${count}`));
  expect(state.told).toHaveLength(1);
  read();
  expect(state.told.slice(1)).toEqual(['ERROR']);
  expect(state.hasEnded).toBe(true);
});
