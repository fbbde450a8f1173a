import { expect, test } from 'vitest';
import { judgeHistory } from '../plan/judge.ts';
import type { MemberRead, WriteRun } from '../plan/traffic.ts';
import { buildHistory, leader } from './histories.fixture.ts';

test('the check fails with vanished-writes if an unacknowledged write disappears after it was read', () => {
  const runs: WriteRun[] = [
    { ids: [1, 9], startMs: 0, endMs: 90, outcome: 'acknowledged' },
    { ids: [10, 12], startMs: 90, endMs: 99, outcome: 'unknown' },
  ];
  const earlier: MemberRead[] = [leader([1, 9]), { member: 'db-1', ids: [[1, 12]] }];
  const history = buildHistory([
    { kind: 'reads', atMs: 100, database: 'db', members: earlier, isFinal: false },
    { kind: 'reads', atMs: 200, database: 'db', members: [leader([1, 9])], isFinal: true },
    { kind: 'writes', atMs: 200, database: 'db', runs },
  ]);
  expect(judgeHistory(history, '').failures).toMatchObject([
    {
      reason: 'vanished-writes',
      evidence: expect.arrayContaining(['missing IDs: 10-12', 'they were read from db-1']),
    },
  ]);
});
