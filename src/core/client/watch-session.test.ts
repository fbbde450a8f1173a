import { beforeEach, expect, test } from 'vitest';
import { ManualClock } from '../base/manual-clock.ts';
import { settle } from './testing/settle.ts';
import type { WatchHandler, WatchStream } from './transport.ts';
import { runWatch, type WatchEnd } from './watch-session.ts';

const bookmark = { type: 'BOOKMARK' as const, object: {} };
let clock: ManualClock;
let stopped: number;
let handler: WatchHandler;
let openSignal: AbortSignal;
let accept: (stream: WatchStream) => void;
let stopping: AbortController;

const run = (event = () => {}): Promise<WatchEnd> =>
  runWatch({
    open: (given, signal) => {
      handler = given;
      openSignal = signal;
      return new Promise((resolve) => (accept = resolve));
    },
    event,
    silenceMs: () => 1000,
    clock,
    signal: stopping.signal,
  });
const stream = {
  stop: () => {
    stopped++;
  },
};

beforeEach(() => {
  clock = new ManualClock();
  stopping = new AbortController();
  stopped = 0;
});

test('a session ends normally when the server closes the watch, and rejects when the stream fails', async () => {
  const end = run();
  accept(stream);
  handler.end();
  expect(await end).toBe('ended');
  const failing = run();
  handler.end(new Error('reset'));
  await expect(failing).rejects.toThrow('reset');
  expect(clock.nextDueMs()).toBeUndefined();
});

test('a watch ends as silent when the limit has passed since its last event', async () => {
  const end = run();
  accept(stream);
  await settle();
  clock.advance(900);
  handler.event(bookmark);
  clock.advance(900);
  expect(stopped).toBe(0);
  clock.advance(100);
  expect(await end).toBe('silent');
  expect(stopped).toBe(1);
});

test('a delay that the server requests does not count toward the idle timeout of the watch', async () => {
  const end = run();
  handler.wait?.(30_000);
  clock.advance(30_500);
  expect(openSignal.aborted).toBe(false);
  clock.advance(500);
  expect(await end).toBe('silent');
});

test('a watch that takes too long to open is aborted, and its stream is stopped if it opens later', async () => {
  const end = run();
  clock.advance(1000);
  expect(await end).toBe('silent');
  expect(openSignal.aborted).toBe(true);
  accept(stream);
  await settle();
  expect(stopped).toBe(1);
});

test('an abort signal stops a session, both before and while it runs', async () => {
  const end = run();
  accept(stream);
  await settle();
  stopping.abort();
  expect(await end).toBe('stopped');
  expect(stopped).toBe(1);
  expect(await run()).toBe('stopped');
  expect(clock.nextDueMs()).toBeUndefined();
});

test('if the event handler throws, the session fails and no further event is delivered', async () => {
  let events = 0;
  const end = run(() => {
    events++;
    throw new Error('nonsense');
  });
  handler.event(bookmark);
  handler.event(bookmark);
  handler.end();
  await expect(end).rejects.toThrow('nonsense');
  expect(events).toBe(1);
  accept(stream);
  await settle();
  expect(stopped).toBe(1);
});
