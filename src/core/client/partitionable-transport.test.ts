import { expect, test } from 'vitest';
import type { JsonObject } from '../api/meta/object.ts';
import { ManualClock } from '../base/manual-clock.ts';
import { createPartitionableTransport } from './partitionable-transport.ts';
import type { Transport, WatchHandler } from './transport.ts';

const event = (name: string) => ({ type: 'ADDED' as const, object: { name } as JsonObject });

/** An API server that answers at once, and its one watch. */
function setUp() {
  const clock = new ManualClock();
  const calls: string[] = [];
  let served: WatchHandler | undefined;
  const server: Transport = {
    request: async ({ path }) => calls.push(path),
    async watch({ path }, handler) {
      calls.push(path);
      served = handler;
      return { stop: () => void calls.push('stop') };
    },
    close: async () => {},
  };
  const cable = createPartitionableTransport(server, clock);
  const heard: string[] = [];
  const handler: WatchHandler = {
    event: ({ object }) => void heard.push(object['name'] as string),
    end: (error) => void heard.push(error?.message ?? 'end'),
  };
  const ask = (path: string) => cable.transport.request({ method: 'GET', path });
  const watch = (signal?: AbortSignal) =>
    cable.transport.watch({ method: 'GET', path: '/watch', ...(signal && { signal }) }, handler);
  return {
    clock,
    calls,
    cable,
    heard,
    ask,
    watch,
    tell: (name: string) => served?.event(event(name)),
  };
}

test('a request made while the node is disconnected is sent when it reconnects', async () => {
  const { cable, calls, ask } = setUp();
  cable.cut();
  const answer = ask('/late');
  await Promise.resolve();
  expect(calls).toEqual([]);
  cable.plugIn();
  await answer;
  expect(calls).toEqual(['/late']);
});

test('a request times out after ten seconds while the node is disconnected', async () => {
  const { cable, clock, ask } = setUp();
  cable.cut();
  const answer = expect(ask('/late')).rejects.toThrow('does not respond');
  clock.advance(10_000);
  await answer;
  expect(clock.nextDueMs()).toBeUndefined();
});

test('a watch is silent while disconnected, and fails on reconnect if it has missed an event', async () => {
  const { cable, heard, calls, tell, watch } = setUp();
  await watch();
  tell('a');
  cable.cut();
  cable.plugIn();
  tell('b');
  cable.cut();
  tell('missed');
  expect(heard).toEqual(['a', 'b']);
  cable.plugIn();
  expect(heard).toEqual(['a', 'b', 'the connection was lost']);
  expect(calls).toEqual(['/watch', 'stop']);
});

test('a watch that is opened while disconnected starts on reconnect, without a timeout', async () => {
  const { cable, clock, heard, tell, watch } = setUp();
  cable.cut();
  const opened = watch();
  clock.advance(3_600_000);
  cable.plugIn();
  await opened;
  tell('a');
  expect(heard).toEqual(['a']);
});

test('waiting requests fail at once when they are aborted or the connection is ended', async () => {
  const { cable, ask, watch } = setUp();
  cable.cut();
  const stopping = new AbortController();
  const watching = expect(watch(stopping.signal)).rejects.toThrow('stopping');
  stopping.abort(new Error('stopping'));
  await watching;
  const answer = expect(ask('/late')).rejects.toThrow('does not respond');
  cable.end();
  await answer;
  await expect(ask('/later')).rejects.toThrow('does not respond');
});
