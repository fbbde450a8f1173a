// The wall clock and the monotonic clock.
import { afterEach, expect, test, vi } from 'vitest';
import { monotonicMs, systemClock } from './clock.ts';
import { ManualClock } from './manual-clock.ts';

afterEach(() => void vi.useRealTimers());

test('monotonicMs() is not affected when the wall clock is set', () => {
  const clock = new ManualClock();
  const timeMs = clock.now();
  const startMs = monotonicMs(clock);
  clock.advance(1000);
  clock.jump(-3600_000);
  expect([clock.now() - timeMs, monotonicMs(clock) - startMs]).toEqual([1000 - 3600_000, 1000]);
});

test('monotonicMs() falls back to now() for a clock without monotonic time', () => {
  expect(monotonicMs({ now: () => 17 })).toBe(17);
});

test.each([{}, { toFake: ['Date', 'setTimeout'] as const }])(
  'fake timers (%o) also advance the monotonic clock',
  ({ toFake }) => {
    const beforeMs = monotonicMs(systemClock);
    vi.useFakeTimers(toFake ? { toFake: [...toFake] } : {});
    const startMs = monotonicMs(systemClock);
    expect(Math.abs(startMs - beforeMs)).toBeLessThan(60_000);
    vi.advanceTimersByTime(3600_000);
    expect(monotonicMs(systemClock) - startMs).toBe(3600_000);
  },
);

test('listeners are notified when the clock jumps, but not when time passes normally', () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  const offset = vi.spyOn(Date, 'now');
  const realMs = Date.now();
  offset.mockReturnValue(realMs);
  const told: string[] = [];
  const unwatch = systemClock.onJump?.(() => told.push('jump'));
  offset.mockReturnValue(realMs + 8 * 3600_000);
  vi.advanceTimersByTime(5000);
  expect(told).toEqual(['jump']);
  vi.advanceTimersByTime(20_000);
  expect(told).toEqual(['jump']);
  unwatch?.();
  expect(vi.getTimerCount()).toBe(0);
});
