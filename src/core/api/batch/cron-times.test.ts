import { expect, test } from 'vitest';
import { cronTimes, zonedTime } from './cron-times.ts';

/** The next times after one, in UTC. */
function timesOf(
  schedule: string,
  after: string,
  { zone, count = 1 }: { zone?: string; count?: number } = {},
) {
  const times = cronTimes(schedule, zone);
  const found: string[] = [];
  for (let ms = Date.parse(after); found.length < count;) {
    const next = times.next(ms);
    if (next === undefined) return [...found, 'never'];
    found.push(new Date(next).toISOString().slice(0, 16));
    ms = next;
  }
  return found;
}

test.each([
  ['*/15 * * * *', ['2026-01-01T12:15', '2026-01-01T12:30']],
  ['5/20 8-9 * * *', ['2026-01-02T08:05', '2026-01-02T08:25']],
  ['0 0 * * mon', ['2026-01-05T00:00', '2026-01-12T00:00']],
  ['0 0 13 * 5', ['2026-01-02T00:00', '2026-01-09T00:00']],
  ['0 0 13 * *', ['2026-01-13T00:00', '2026-02-13T00:00']],
  ['@monthly', ['2026-02-01T00:00', '2026-03-01T00:00']],
  ['0 0 29 feb ?', ['2028-02-29T00:00', '2032-02-29T00:00']],
  ['0 0 30 2 *', ['never']],
  ['@every 1h30m', ['2026-01-01T13:30', '2026-01-01T15:00']],
])('the cron schedule %s is due at %j', (schedule, expected) => {
  expect(timesOf(schedule, '2026-01-01T12:00:00Z', { count: 2 })).toEqual(expected);
});

test('a time that daylight saving skips is not due, and a repeated one is due twice', () => {
  const zone = 'Europe/Berlin';
  expect(timesOf('30 2 * * *', '2026-03-28T12:00:00Z', { zone })).toEqual(['2026-03-30T00:30']);
  expect(timesOf('30 2 * * *', '2026-10-24T12:00:00Z', { zone, count: 2 })).toEqual([
    '2026-10-25T00:30',
    '2026-10-25T01:30',
  ]);
});

test('times are written with the offset of their zone', () => {
  const ms = Date.parse('2026-07-01T12:00:00Z');
  expect(zonedTime(ms)).toBe('2026-07-01T12:00:00Z');
  expect(zonedTime(ms, 'Asia/Kolkata')).toBe('2026-07-01T17:30:00+05:30');
  expect(zonedTime(ms, 'America/New_York')).toBe('2026-07-01T08:00:00-04:00');
});
