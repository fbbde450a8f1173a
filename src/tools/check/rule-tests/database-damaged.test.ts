import { expect, test } from 'vitest';
import type { History, SqliteState } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import { withUnchangedTablesOnly } from '../plan/sqlite-rows.ts';
import { buildHistory, listings } from './histories.fixture.ts';

/** Each letter is a row. */
const state = (rows: string, table = 'users'): SqliteState => ({
  path: '/data/app.db',
  tables: { other: true, [table]: rows !== '' },
  rows: rows === '' ? {} : { [table]: { count: rows.length, digests: rows.split('') } },
});
const verdict = (old: SqliteState, now: SqliteState, more: Partial<History> = {}) =>
  judgeHistory(buildHistory(listings({ sqlite: [old] }, { sqlite: [now] }), more), '');

test.each([
  [{ tables: {} }, 'has lost 2 of its 2 tables'],
  [{ error: 'malformed' }, 'fails its integrity check'],
])('a SQLite database whose state changes to %j is reported as damaged', (change, problem) => {
  expect(verdict(state('ab'), { ...state('ab'), ...change }).failures).toMatchObject([
    { reason: 'database-damaged', message: expect.stringContaining(problem) },
  ]);
});

test.each([
  ['abcde', 'abcde', 'passed', 0],
  ['abcde', 'abcdef', 'passed', 0],
  ['abcde', 'abcdx', 'passed', 1],
  ['a', 'x', 'passed', 1],
  ['abcde', 'abcd', 'failed', 0],
  ['abcde', '', 'failed', 0],
  ['abcde', 'x', 'failed', 0],
  ['abcde', 'vwxyz', 'failed', 0],
])(
  'a table whose rows change from "%s" to "%s" gives the result %s, with %i notes',
  (old, now, result, count) => {
    const { result: found, notes } = verdict(state(old), state(now));
    expect([found, notes.length]).toEqual([result, count]);
  },
);

test('expired sessions and rows that a migration deletes do not count as damage', () => {
  expect(verdict(state('abc', 'UserSessions'), state('a', 'UserSessions')).result).toBe('passed');
  expect(verdict(state('abc'), state('a'), { isFromPrevious: true }).result).toBe('passed');
});

test('a table that the running application changes is not compared', () => {
  const listing = (rows: string) => ({ member: 'db-0', sqlite: [state(rows)] }) as never;
  const resultAfter = (earlier: string) =>
    withUnchangedTablesOnly(listing('abc'), [listing(earlier)]).sqlite.map(
      (sqliteState) => verdict(sqliteState, state('a')).result,
    );
  expect(resultAfter('abcd')).toEqual(['passed']);
  expect(resultAfter('abc')).toEqual(['failed']);
});
