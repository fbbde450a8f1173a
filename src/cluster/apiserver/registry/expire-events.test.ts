import { beforeEach, expect, test } from 'vitest';
import { createTestApi, type TestApi } from '../testing/test-api.ts';
import { expireEvents } from './expire-events.ts';

const EVENTS = '/api/v1/namespaces/default/events';
const MINUTE_MS = 60_000;

let api: TestApi;

beforeEach(async () => {
  api = await createTestApi();
  return () => api.store.stop();
});

const create = (name: string) =>
  api.ok(`POST ${EVENTS}`, {
    metadata: { name },
    involvedObject: { kind: 'Pod', namespace: 'default', name: 'a' },
  });

async function names(): Promise<(string | undefined)[]> {
  const { items } = await api.ok<{ items: { metadata: { name?: string } }[] }>(`GET ${EVENTS}`);
  return items.map(({ metadata }) => metadata.name);
}

test('an event expires an hour after its last change, and watchers are notified', async () => {
  const task = expireEvents(api);
  const pass = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute++) {
      api.clock.advance(MINUTE_MS);
      await task.run();
    }
  };
  await create('once');
  await create('again');
  await pass(30);
  await api.ok(`PATCH ${EVENTS}/again`, { count: 2 });
  await pass(30);
  expect(await names()).toEqual(['again', 'once']);
  const watch = await api.watch(`${EVENTS}?watch=true`);
  await pass(1);
  expect(await names()).toEqual(['again']);
  expect(watch.events.at(-1)).toMatchObject({ type: 'DELETED', name: 'once' });
  await pass(29);
  expect(await names()).toEqual(['again']);
  await pass(1);
  expect(await names()).toEqual([]);
});

test('only the newest 10,000 events are kept', async () => {
  await create('first');
  const { store } = api;
  const { key, value } = store.list('/registry/core/events/').entries[0]!;
  const copies = Array.from({ length: 10_000 }, (_, index) => `${key}-${index}`);
  await Promise.all(copies.map((copy) => store.put(copy, () => Buffer.from(value))));
  await store.put(copies[0]!, () => Buffer.from(value));
  await expireEvents(api).run();
  expect(store.count('/registry/core/events/')).toBe(10_000);
  expect(store.get(key)).toBeUndefined();
  expect(store.get(copies[0]!)).toBeDefined();
});
