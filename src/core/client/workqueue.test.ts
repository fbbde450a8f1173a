import fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import type { Clock } from '../base/clock.ts';
import { ManualClock } from '../base/manual-clock.ts';
import { WorkQueue } from './workqueue.ts';

let clock: ManualClock;
let queue: WorkQueue;

beforeEach(() => {
  clock = new ManualClock();
  queue = new WorkQueue({ clock });
});

/** All keys that can be taken now; they stay in processing. */
const drain = async () => {
  const keys: (string | undefined)[] = [];
  while (queue.length > 0) keys.push(await queue.take());
  return keys;
};

describe('keys', () => {
  test('SS-836: waiting keys are de-duplicated and come in order', async () => {
    for (const key of ['b', 'a', 'b', 'c', 'a']) queue.add(key);
    expect(await drain()).toEqual(['b', 'a', 'c']);
  });

  test('SS-806, SS-836: a key that is added while being processed is delivered once more, after done()', async () => {
    queue.add('a');
    await queue.take();
    queue.add('a');
    queue.add('a');
    expect(queue.length).toBe(0);
    queue.done('a');
    expect(await drain()).toEqual(['a']);
    queue.done('a');
    expect(queue.length).toBe(0);
  });

  test('a key that is constantly re-added goes to the back of the queue, so other keys are not starved', async () => {
    const order: (string | undefined)[] = [];
    for (const key of ['hot', 'a', 'b']) queue.add(key);
    for (let round = 0; round < 5; round++) {
      const key = await queue.take();
      order.push(key);
      queue.add('hot');
      queue.done(key as string);
    }
    expect(order).toEqual(['hot', 'a', 'b', 'hot', 'hot']);
  });

  test('waiting take() calls are served in order', async () => {
    const first = queue.take();
    const second = queue.take();
    queue.add('a');
    queue.add('b');
    expect(await Promise.all([first, second])).toEqual(['a', 'b']);
  });

  test('a key that is passed to a waiting take() call counts as being processed at once', async () => {
    const taken = queue.take();
    queue.add('a');
    queue.add('a');
    expect(queue.length).toBe(0);
    queue.done((await taken) as string);
    expect(queue.length).toBe(1);
  });
});

describe('delays', () => {
  test('the earliest of several delays wins', async () => {
    queue.addAfter('a', 100);
    queue.addAfter('a', 50);
    queue.addAfter('a', 200);
    clock.advance(49);
    expect(queue.length).toBe(0);
    clock.advance(1);
    expect(await drain()).toEqual(['a']);
    queue.done('a');
    clock.advance(1000);
    expect(queue.length).toBe(0);
  });

  test('setting the clock does not change which delay is the earliest', async () => {
    // A clock that reports jumps late, as the system clock does.
    const steadyNow = () => clock.steadyNow();
    const schedule: Clock['schedule'] = (delayMs, then) => clock.schedule(delayMs, then);
    queue = new WorkQueue({ clock: { now: () => clock.now(), steadyNow, schedule } });
    queue.addAfter('a', 300_000);
    clock.jump(8 * 3600 * 1000);
    queue.addAfter('a', 1000);
    clock.jump(-24 * 3600 * 1000);
    queue.addAfter('a', 60_000);
    clock.advance(1000);
    expect(await drain()).toEqual(['a']);
  });

  test('addWithin() is cancelled if the key is processed before its time', async () => {
    queue.addWithin('a', 100);
    queue.addWithin('b', 100);
    queue.add('a');
    expect(await drain()).toEqual(['a']);
    queue.addWithin('a', 150); // the work in progress may have missed what this is for
    queue.done('a');
    clock.advance(100);
    expect(await drain()).toEqual(['b']);
    clock.advance(50);
    expect(await drain()).toEqual(['a']);
    expect(clock.nextDueMs()).toBeUndefined();
  });

  test('SS-837: the backoff of a key doubles from 5 ms up to 1000 s, and forget() resets it', () => {
    const delays: number[] = [];
    for (let round = 0; round < 20; round++) {
      const startMs = clock.now();
      queue.addRateLimited('a');
      delays.push((clock.nextDueMs() ?? 0) - startMs);
      clock.advance(1_000_000);
    }
    expect(delays.slice(0, 4)).toEqual([5, 10, 20, 40]);
    expect(delays[17]).toBe(655_360);
    expect(delays.slice(18)).toEqual([1_000_000, 1_000_000]);
    expect(queue.failures('a')).toBe(20);
    queue.forget('a');
    const startMs = clock.now();
    queue.addRateLimited('a');
    expect((clock.nextDueMs() ?? 0) - startMs).toBe(5);
  });

  test('SS-837: retries of all keys together are limited to 10 per second, with a burst of 100', () => {
    for (let i = 0; i < 130; i++) queue.addRateLimited(`key-${i}`);
    clock.advance(5);
    expect(queue.length).toBe(100);
    clock.advance(995);
    expect(queue.length).toBe(110);
    clock.advance(2000);
    expect(queue.length).toBe(130);
  });

  test('addBackedOff() does not use up the rate limit that other keys share', () => {
    for (let i = 0; i < 130; i++) queue.addBackedOff(`key-${i}`);
    clock.advance(5);
    expect(queue.length).toBe(130);
    queue.addRateLimited('other');
    clock.advance(5);
    expect(queue.length).toBe(131);
  });
});

test('shutDown() cancels timers, ends waiting take() calls and ignores new keys', async () => {
  const waiting = queue.take();
  queue.addAfter('a', 10);
  queue.addWithin('b', 10);
  queue.shutDown();
  expect(await waiting).toBeUndefined();
  queue.add('b');
  queue.addAfter('c', 10);
  queue.addWithin('c', 10);
  expect(await queue.take()).toBeUndefined();
  expect(clock.nextDueMs()).toBeUndefined();
});

test('SS-836: no key is lost, doubled or worked on twice at once, whatever the order', async () => {
  const step = fc.record({
    action: fc.constantFrom('add', 'delay', 'within', 'take', 'done', 'wait'),
    key: fc.constantFrom('a', 'b', 'c'),
  });
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 60 }), async (steps) => {
      clock = new ManualClock();
      queue = new WorkQueue({ clock });
      const processing = new Set<string>();
      const owed = new Set<string>();
      const take = async () => {
        const key = (await queue.take()) as string;
        expect(processing.has(key)).toBe(false);
        processing.add(key);
        owed.delete(key);
      };
      for (const { action, key } of steps) {
        if (action === 'add') queue.add(key);
        if (action === 'delay') queue.addAfter(key, 10);
        if (action === 'within') queue.addWithin(key, 10);
        if (['add', 'delay', 'within'].includes(action)) owed.add(key);
        if (action === 'take' && queue.length > 0) await take();
        if (action === 'done' && processing.delete(key)) queue.done(key);
        if (action === 'wait') clock.advance(7);
      }
      clock.advance(10);
      for (const key of processing) queue.done(key);
      processing.clear();
      while (queue.length > 0) await take();
      expect(owed).toEqual(new Set());
    }),
  );
});
