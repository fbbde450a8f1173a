import { expect, test } from 'vitest';
import { reportOf } from '../plan/check-report.ts';
import type { History, HistoryEvent } from '../plan/history.ts';
import { exitCodeOf } from '../plan/report.ts';
import type { MemberRead, WriteRun } from '../plan/traffic.ts';
import { database, group, buildHistory, leader, outage } from './histories.fixture.ts';

test('the check fails with read-fails if the database cannot be read after the fault', () => {
  expect(outage([{ member: 'db-0', error: 'LOADING' }])).toMatchObject({
    lostWrites: null,
    failures: [{ reason: 'read-fails' }],
  });
});

test('a member that could never be read leaves the check incomplete', () => {
  const members = [{ name: 'db-0' }, { name: 'db-1' }];
  const layout = { groups: [{ ...group, members }], databases: [database], refused: [] } as never;
  const run = (replica: MemberRead) => {
    const runs: WriteRun[] = [{ ids: [1, 9], startMs: 0, endMs: 90, outcome: 'acknowledged' }];
    const events: HistoryEvent[] = [
      { kind: 'writes', atMs: 99, database: 'db', runs },
      {
        kind: 'reads',
        atMs: 99,
        database: 'db',
        members: [leader([1, 9]), replica],
        isFinal: true,
      },
    ];
    return buildHistory(events, { layout });
  };
  const report = (...histories: History[]) =>
    reportOf({ histories, notes: [], seconds: 1 }, () => '');
  const refused = run({ member: 'db-1', error: 'connection refused' });
  expect(report(refused).stores).toMatchObject([{ unreadMembers: ['db-1'] }]);
  expect(exitCodeOf(report(refused))).toBe(2);
  expect(exitCodeOf(report(refused, run({ member: 'db-1', ids: [[1, 9]] })))).toBe(0);

  const databases = [{ ...database, members: ['db-0', 'db-1'] }];
  const onlyAtTheEnd = report({ ...refused, layout: { ...refused.layout, databases } });
  expect(onlyAtTheEnd.stores[0]?.unreadMembers).toBeUndefined();
  expect(onlyAtTheEnd.scenarios[0]?.failures).toMatchObject([{ reason: 'read-fails' }]);
});
