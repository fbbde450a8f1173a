import { expect, test } from 'vitest';
import type { HistoryEvent } from '../plan/history.ts';
import { leader, outage } from './histories.fixture.ts';

test.each([
  ['ok', []],
  ['none', [expect.stringContaining('a new client cannot write')]],
  ['brief', [expect.stringContaining('only for a moment')]],
] as const)(
  'the check fails unless a new client can keep writing after the fault (outcome %s)',
  (outcome, messages) => {
    const check: HistoryEvent = {
      kind: 'write-check',
      atMs: 9,
      database: 'db',
      fromMs: 1,
      outcome,
    };
    const { failures } = outage([leader([1, 401])], {}, [check]);
    expect(failures.map(({ message }) => message)).toEqual(messages);
  },
);
