import { expect, test } from 'vitest';
import type { HistoryEvent } from '../plan/history.ts';
import type { MemberRead } from '../plan/traffic.ts';
import { firstReads, leader, outage } from './histories.fixture.ts';

test('the check fails with members-disagree if a replica lacks writes that the leader has', () => {
  const { failures } = outage([leader([1, 401]), { member: 'db-1', role: 'follower', ids: [] }]);
  expect(failures).toMatchObject([
    { reason: 'members-disagree', evidence: ['db-1 lacks all 401 writes: 1-401'] },
  ]);
});

const behind: MemberRead = { member: 'db-1', role: 'follower', ids: [] };
const differingAtFirst = [firstReads([leader([1, 50]), behind], [1, 40])];

test('members that differed before any fault are reported as such, without their logs', () => {
  const logs = [{ member: 'db-1', lines: ['goodbye'] }];
  const first: HistoryEvent[] = [
    ...differingAtFirst,
    { kind: 'diagnosis', atMs: 9, why: '', logs },
  ];
  expect(outage([leader([1, 401]), behind], {}, first).failures).toMatchObject([
    {
      reason: 'members-disagree',
      message: expect.stringContaining('different data before any fault'),
      evidence: ['before any fault, db-1 lacked 40 of the first 40 writes', expect.any(String)],
    },
  ]);
});

test('members that agree only later get a note', () => {
  const reads = [leader([1, 401]), { ...behind, ids: [[1, 401] as const] }];
  expect(outage(reads, {}, differingAtFirst)).toMatchObject({
    result: 'passed',
    notes: [expect.stringContaining('agreed only later')],
  });
});
