// The histories were recorded with `--save-history`: format-1.json by a released version, and the
// others from the rebuilt bugs.
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { reportOf } from '../../tools/check/plan/check-report.ts';
import { exitCodeOf } from '../../tools/check/plan/report.ts';
import { readRecord } from './saved-files.ts';

function judged(name: string) {
  const url = new URL(`../../../test/check/histories/${name}.json`, import.meta.url);
  return reportOf(readRecord(fileURLToPath(url)), () => '');
}

test('a history of format 1 gives the report that it gave when it was saved', () => {
  const report = judged('format-1');
  expect(report).toMatchObject({
    stores: [
      {
        object: 'statefulset/redis',
        workload: 'redis',
        verified: 'writes',
        detail: 'written to Service redis, and read from redis-0',
      },
    ],
    scenarios: [
      { result: 'passed', lostWrites: 0, acknowledgedWrites: 3820, longestDowntimeSeconds: 3.6 },
    ],
  });
  expect(exitCodeOf(report)).toBe(0);
});

test.each([
  'data-outside-pvc',
  'sigterm-ignored',
  'upgrade-rejected',
  'eviction-blocked',
  'not-ready',
])('a recorded history that shows %s fails with that reason and a suggested fix', (reason) => {
  expect(judged(reason).scenarios[0]?.failures[0]).toMatchObject({
    reason,
    fix: expect.stringMatching(/\w/),
  });
});
