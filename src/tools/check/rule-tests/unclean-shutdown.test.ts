import { expect, test } from 'vitest';
import type { HistoryEvent } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import { group, buildHistory, listings, reasonsOf } from './histories.fixture.ts';

const started = (member: string, hasRecovered: boolean, wasLeader = false): HistoryEvent => {
  const lines = hasRecovered ? ['automatic recovery in progress'] : [];
  return { kind: 'started', atMs: 9, member, group: group.object, wasLeader, lines };
};
const restart = (...events: HistoryEvent[]) =>
  buildHistory([...listings({}), ...events], { name: 'restart' });

test.each([
  ['no member', [started('db-0', false)], []],
  ['each member', [started('db-0', true), started('db-1', true)], ['unclean-shutdown']],
  ['the leader', [started('db-0', true, true), started('db-1', false)], ['unclean-shutdown']],
])(
  'unclean-shutdown is reported only if a member needed crash recovery: %s',
  (_who, events, reasons) => {
    expect(reasonsOf(restart(...events))).toEqual(reasons);
  },
);

test('the crash recovery of a single follower passes with a note', () => {
  expect(
    judgeHistory(restart(started('db-0', false, true), started('db-1', true)), ''),
  ).toMatchObject({
    result: 'passed',
    notes: [expect.stringContaining('db-1 did a crash recovery')],
  });
});

test('a server killed after its grace period is reported as sigterm-ignored, not as unclean-shutdown', () => {
  const late = { pod: 'db-0', group: group.object, graceSeconds: 30, killed: ['db'] };
  const history = restart({ kind: 'stopped', atMs: 5, ...late }, started('db-0', true));
  expect(reasonsOf(history)).toEqual(['sigterm-ignored']);
});
