import { expect, test } from 'vitest';
import type { History } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import type { IdRange, MemberRead } from '../plan/traffic.ts';
import {
  database,
  firstReads,
  group,
  buildHistory,
  layoutOf,
  outage,
  reasonsOf,
} from './histories.fixture.ts';

const read = (member: string, ...ids: IdRange[]): MemberRead => ({ member, role: 'leader', ids });

function leaders(sharedService?: string, more: Partial<History> = {}) {
  const databases = ['db-0', 'db-1'].map((name) => {
    return { ...database, name, member: name, members: [name], sharedService };
  });
  const events = [
    firstReads([read('db-0', [1, 9])], [1, 9], 'db-0'),
    firstReads([read('db-1', [501, 509])], [501, 509], 'db-1'),
  ];
  return buildHistory(events, { ...layoutOf([group], databases), ...more });
}

test("the check fails if leaders behind one Service lack each other's writes", () => {
  expect(judgeHistory(leaders('db'), '').failures).toMatchObject([
    {
      reason: 'separate-servers',
      message: expect.stringContaining('Service db spreads its clients'),
      evidence: expect.arrayContaining([
        'before any fault, db-1 had none of the first 9 writes of db-0',
      ]),
    },
  ]);
});

test('separate leaders do not fail the check without a shared Service, or if the user accepts them', () => {
  expect(reasonsOf(leaders())).toEqual([]);
  const accepted = [{ rule: 'separate-servers', reason: 'clients choose one' } as const];
  expect(reasonsOf(leaders('db', { limits: { accepted } }))).toEqual([]);
});

test.each<['peer' | 'follower', IdRange[], string[]]>([
  ['peer', [], ['separate-servers']],
  ['peer', [[1, 401]], []],
  ['follower', [], ['members-disagree']],
])(
  'a second member with the role %s and the write IDs %j gives the failures %j',
  (role, ids, reasons) => {
    const reads: MemberRead[] = [
      { member: 'db-0', role: 'peer', ids: [[1, 401]] },
      { member: 'db-1', role, ids },
    ];
    const shared = layoutOf([group], [{ ...database, sharedService: 'db' }]);
    const { failures } = outage(reads, shared, [firstReads(reads, [1, 40])]);
    expect(failures.map(({ reason }) => reason)).toEqual(reasons);
  },
);
