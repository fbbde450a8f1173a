// How stores handle engine failures, and whether check() detects corruption.
import { afterEach, describe, expect, test } from 'vitest';
import { createMemoryEngine } from './memory-store.ts';
import { RevisionedStore } from './revisioned-store.ts';
import {
  EMPTY_HEAD,
  type CommitGroup,
  type StoreContents,
  type StoreEngine,
  type StoreRecord,
} from './store-engine.ts';
import { recordingSink, textEncoder } from './testing/recording-sink.ts';

const refused = { name: 'StoreWriteError', code: 'ORD_STORE_WRITE' };

/** A memory engine whose commits the test completes or fails one by one. */
function orderedEngine(contents?: StoreContents) {
  const orders: { commit: () => void; refuse: (error: Error) => void }[] = [];
  const sizes: number[] = [];
  const engine: StoreEngine = {
    ...createMemoryEngine(),
    commit: (group) =>
      new Promise((commit, refuse) => {
        sizes.push(group.appended.length);
        orders.push({ commit, refuse });
      }),
    ...(contents ? { open: async () => contents } : {}),
  };
  /** The next commit of the store, once it comes. */
  const nextOrder = async () => {
    while (orders.length === 0) await new Promise((resolve) => setImmediate(resolve));
    return orders.shift()!;
  };
  return { engine, nextOrder, sizes };
}

const stores: RevisionedStore[] = [];
afterEach(() => {
  for (const store of stores.splice(0)) store.check();
});

async function open(historyLimit = 100) {
  const ordered = orderedEngine();
  const store = new RevisionedStore({ engine: ordered.engine, historyLimit });
  stores.push(store);
  await store.start();
  return { store, ...ordered };
}

describe('settled', () => {
  test('settled(key) waits for the pending write of that key, and not for writes of other keys', async () => {
    const { store, nextOrder } = await open();
    const write = store.put('/a', textEncoder('a'));
    let isSettled = false;
    const settled = store.settled('/a').then(() => (isSettled = true));
    await store.settled('/b');
    const order = await nextOrder();
    expect(isSettled).toBe(false);
    order.commit();
    await Promise.all([write, settled]);
    expect(store.get('/a')?.value.toString()).toBe('a');
    await store.settled('/a');
  });

  test('settled(key) resolves even if the pending write fails', async () => {
    const { store, nextOrder } = await open();
    const write = expect(store.put('/a', textEncoder('a'))).rejects.toMatchObject(refused);
    const settled = store.settled('/a');
    (await nextOrder()).refuse(new Error('disk full'));
    await Promise.all([write, settled]);
    expect(store.getLatest('/a')).toBeUndefined();
  });
});

describe('group commit', () => {
  test('writes of one event loop turn share a commit, and writes during that commit form the next one', async () => {
    const { store, nextOrder, sizes } = await open();
    const first = [1, 2, 3].map((number) => store.put(`/${number}`, textEncoder('a')));
    const order = await nextOrder();
    const second = [1, 2].map((number) => store.put(`/${number}`, textEncoder('b')));
    expect(sizes).toEqual([3]);
    order.commit();
    await Promise.all(first);
    expect(store.get('/1')?.value.toString()).toBe('a');
    expect(store.getLatest('/1')?.value.toString()).toBe('b');
    (await nextOrder()).commit();
    await Promise.all(second);
    expect(sizes).toEqual([3, 2]);
    expect(store.get('/1')?.value.toString()).toBe('b');
  });

  test('a write is invisible to reads and watches until the storage engine reports it durable', async () => {
    const { store, nextOrder } = await open();
    const sink = recordingSink();
    store.watch('', 0, sink);
    const writing = store.put('/a', textEncoder('1'));
    const order = await nextOrder();
    expect([store.revision, store.count(''), sink.groups]).toEqual([0, 0, []]);
    store.check();
    order.commit();
    await writing;
    expect([store.revision, store.count(''), sink.groups.length]).toEqual([1, 1, 1]);
  });
});

describe('an engine that refuses', () => {
  test('fails the writes of the refused commit, and all writes that are queued behind it', async () => {
    const { store, nextOrder } = await open();
    const sink = recordingSink();
    store.watch('', 0, sink);
    const kept = store.put('/a', textEncoder('kept'));
    (await nextOrder()).commit();
    await kept;

    const lost = [store.put('/a', textEncoder('lost')), store.put('/b', textEncoder('lost'))];
    const order = await nextOrder();
    lost.push(store.delete('/a', textEncoder('lost'), { ifRevision: 2 }));
    const compacting = store.compact(1);
    order.refuse(new Error('disk full'));
    for (const write of lost) await expect(write).rejects.toMatchObject(refused);
    await expect(compacting).rejects.toMatchObject(refused);
    await expect(lost[0]).rejects.toThrow('cannot write to the store: disk full');

    expect(store.getLatest('/a')).toBe(store.get('/a'));
    expect(store.get('/a')?.value.toString()).toBe('kept');
    expect(store.getLatest('/b')).toBeUndefined();
    expect([store.revision, store.compactedRevision]).toEqual([1, 0]);
    expect(sink.groups).toEqual([['put /a@1 kept']]);
    store.check();
  });

  test('can accept later writes, which do not reuse the revision of the refused write', async () => {
    const { store, nextOrder } = await open();
    const sink = recordingSink();
    store.watch('', 0, sink);
    const lost = store.put('/a', textEncoder('lost'), { ifRevision: 0 });
    (await nextOrder()).refuse(new Error('disk full'));
    await expect(lost).rejects.toMatchObject(refused);
    const kept = store.put('/a', textEncoder('kept'), { ifRevision: 0 });
    (await nextOrder()).commit();
    expect(await kept).toMatchObject({ revision: 2, createRevision: 2 });
    expect(sink.groups).toEqual([['put /a@2 kept']]);
    expect(store.list('', { revision: 1 }).entries).toEqual([]);
  });

  test('keeps its history if a compaction fails', async () => {
    const { store, nextOrder } = await open(1);
    for (const value of ['1', '2']) {
      const writing = store.put('/a', textEncoder(value));
      (await nextOrder()).commit();
      await writing;
    }
    const lost = store.put('/a', textEncoder('3'));
    (await nextOrder()).refuse(new Error('disk full'));
    await expect(lost).rejects.toMatchObject(refused);
    expect(store.compactedRevision).toBe(1);
    expect(store.list('', { revision: 1 }).entries[0]?.value.toString()).toBe('1');
  });

  test('does not make stop() hang', async () => {
    const { store, nextOrder } = await open();
    const lost = expect(store.put('/a', textEncoder('1'))).rejects.toMatchObject(refused);
    const stopping = store.stop();
    (await nextOrder()).refuse(new Error('disk full'));
    await Promise.all([lost, stopping]);
  });
});

describe('an engine that has no space for history', () => {
  /** Keeps records as a disk does. */
  function keepingEngine() {
    const kept = new Map<number, StoreRecord>();
    let head = EMPTY_HEAD;
    const read = () => ({ head, records: [...kept.values()] });
    const engine = {
      ...createMemoryEngine(),
      isShort: false,
      async commit({ after, appended, forgotten }: CommitGroup) {
        for (const { type, entry } of appended) kept.set(entry.revision, { type, entry });
        for (const revision of forgotten) kept.delete(revision);
        head = after;
      },
      read,
      open: async () => read(),
    };
    return { engine, kept };
  }

  test('keeps only the latest state on disk, while watches still get the events that they missed', async () => {
    const { engine, kept } = keepingEngine();
    const store = new RevisionedStore({ engine, historyLimit: 20 });
    await store.start();
    for (let step = 0; step < 120; step++) {
      engine.isShort = step % 30 >= 15;
      const key = `/${step % 4}`;
      if (step % 7 === 0 && store.get(key)) await store.delete(key, textEncoder('gone'));
      else await store.put(key, textEncoder(`${step}`));
      store.check();
      if (engine.isShort) expect(kept.size).toBe(store.count(''));
    }
    const sink = recordingSink();
    store.watch('', store.revision - 20, sink);
    await expect.poll(() => sink.groups.flat().length).toBe(20);
    const { entries } = store.list('');
    await store.stop();
    const next = new RevisionedStore({ engine });
    await next.start();
    expect(next.list('').entries).toEqual(entries);
    next.check();
  });
});

describe('check()', () => {
  const corrupt = expect.objectContaining({ code: 'ORD_STORE_CORRUPT' });

  async function openWith(read: () => StoreContents): Promise<RevisionedStore> {
    const store = new RevisionedStore({ engine: { ...createMemoryEngine(), read } });
    await store.start();
    await store.put('/a', textEncoder('1'));
    return store;
  }

  const head = { revision: 1, compactedRevision: 0, recordCount: 1 };
  const entry = { key: '/a', value: Buffer.from('1'), revision: 1, createRevision: 1 };
  const record = { type: 'put' as const, entry };

  test('passes when the state in memory matches the state on disk', async () => {
    (await openWith(() => ({ head, records: [record] }))).check();
  });

  test.each<[string, StoreContents]>([
    ['the revision', { head: { ...head, revision: 2 }, records: [record] }],
    ['the number of records', { head, records: [] }],
    ['a value', { head, records: [{ ...record, entry: { ...entry, value: Buffer.from('2') } }] }],
    ['a key', { head, records: [{ ...record, entry: { ...entry, key: '/b' } }] }],
    ['a kind of write', { head, records: [{ ...record, type: 'delete' }] }],
  ])('notices that the disk differs in %s', async (_, contents) => {
    const store = await openWith(() => contents);
    expect(() => store.check()).toThrow(corrupt);
  });
});
