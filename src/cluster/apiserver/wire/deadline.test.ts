import { getEventListeners } from 'node:events';
import { expect, test } from 'vitest';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { withDeadline } from './deadline.ts';

const clock = new ManualClock();
/** Runs until it is stopped. */
const endless = (signal: AbortSignal) =>
  new Promise<never>((_, reject) => {
    if (signal.aborted) reject(new Error('stopped'));
    signal.addEventListener('abort', () => reject(new Error('stopped')));
  });

test('withDeadline() rejects with "context deadline exceeded" at its limit', async () => {
  const work = withDeadline({ clock, limitMs: 1000 }, endless);
  clock.advance(1000);
  await expect(work).rejects.toThrow('context deadline exceeded');
});

test('withDeadline() rejects when the caller aborts', async () => {
  const caller = new AbortController();
  const deadline = { clock, limitMs: 1000, signal: caller.signal };
  const work = withDeadline(deadline, endless);
  caller.abort();
  await expect(work).rejects.toThrow('stopped');
  await expect(withDeadline(deadline, endless)).rejects.toThrow('stopped');
});

test('withDeadline() leaves no listener and no timer when the work is done', async () => {
  const { signal } = new AbortController();
  await withDeadline({ clock, limitMs: 1000, signal }, () => Promise.resolve());
  expect(getEventListeners(signal, 'abort')).toEqual([]);
  expect(clock.nextDueMs()).toBeUndefined();
});
