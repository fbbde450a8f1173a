import { expect, test } from 'vitest';
import { idRanges, longestGap, missingWrites, parseWrite } from './writes.ts';

const ok = (id: number, atMs = 0) => ({ id: String(id), atMs, isAcknowledged: true });

test('a log line is a write only in the form that the loop prints', () => {
  expect(parseWrite('1970-01-01T00:00:01.500000000Z ok 7')).toEqual(ok(7, 1500));
  expect(parseWrite('1970-01-01T00:00:01Z failed 8 exit code 1 ok 8')).toMatchObject({
    isAcknowledged: false,
    error: 'exit code 1 ok 8',
  });
  expect(parseWrite('1970-01-01T00:00:01Z Killed')).toBeUndefined();
});

test('only an acknowledged write can be lost, and an ID must match as a whole', () => {
  const writes = [ok(1), ok(2), ok(3), { ...ok(4), isAcknowledged: false }];
  expect(missingWrites(writes, ' 1\r\n"3"\n22\n')).toEqual([ok(2)]);
});

test('downtime includes both ends of the period, and ignores a client that was cut off', () => {
  const period = { fromMs: 0, toMs: 100 };
  const writes = [ok(1, 10), ok(2, 70), { ...ok(3, 40), isFromCutNode: true }];
  expect(longestGap(writes, period)).toEqual({ fromMs: 10, toMs: 70 });
  expect(longestGap([ok(1, 10)], period)).toEqual({ fromMs: 10, toMs: 100 });
  expect(longestGap([], period)).toEqual(period);
});

test('IDs are listed as ranges', () => {
  expect(idRanges([3, 1, 2, 9].map((id) => ok(id)))).toBe('1-3, 9');
});
