import { expect, test } from 'vitest';
import type { Clock } from '../base/clock.ts';
import { poll, pollUntilDefined } from './poll.ts';

/** A clock on which every timer fires immediately and advances the time. */
function hastyClock(): Clock {
  let nowMs = 0;
  return {
    now: () => nowMs,
    schedule(delayMs, callback) {
      nowMs += delayMs;
      queueMicrotask(callback);
      return { cancel() {} };
    },
  };
}

test('polling ends with the first result that meets the condition', async () => {
  const clock = hastyClock();
  const polling = { clock, timeoutMs: 1000, intervalMs: 100 };
  const result = await poll(
    async () => clock.now(),
    (ms) => ms >= 300,
    polling,
  );
  expect(result).toEqual({ last: 300, timedOut: false });
});

test('poll() checks once more after the deadline, and returns the last result as timed out', async () => {
  const clock = hastyClock();
  const polling = { clock, timeoutMs: 250, intervalMs: 100 };
  const result = await poll(
    async () => clock.now(),
    () => false,
    polling,
  );
  expect(result).toEqual({ last: 300, timedOut: true });
});

test('a timeout error names the awaited state and what blocks it', async () => {
  const waiting = {
    clock: hastyClock(),
    timeoutMs: 5000,
    what: 'it runs',
    reason: () => 'no node',
  };
  await expect(pollUntilDefined(async () => undefined, waiting)).rejects.toThrow(
    'timed out after 5s waiting until it runs: no node',
  );
});

test('an aborted wait throws the reason of the signal', async () => {
  const signal = AbortSignal.abort(new Error('interrupted'));
  await expect(poll(async () => 1, Boolean, { timeoutMs: 1, signal })).rejects.toThrow(
    'interrupted',
  );
});
