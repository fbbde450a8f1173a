import { expect, test } from 'vitest';
import type { HistoryEvent } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import type { IdRange, WriteRun } from '../plan/traffic.ts';
import { database, group, buildHistory, layoutOf, leader, outage } from './histories.fixture.ts';

test('a missing write that was never acknowledged does not count as lost', () => {
  expect(outage([leader([1, 300], [302, 401])])).toMatchObject({
    result: 'passed',
    lostWrites: 0,
    acknowledgedWrites: 400,
  });
});

test('writes lost just before a power failure are reported as a time span, which --max-loss can accept', () => {
  const reads = [leader([1, 220], [302, 401])];
  const { lostWrites, failures } = outage(reads);
  expect(lostWrites).toBe(80);
  expect(failures).toMatchObject([
    {
      reason: 'lost-writes',
      message: expect.stringContaining('the last 0.8s before'),
      fix: expect.stringContaining('appendfsync always'),
    },
  ]);
  expect(outage(reads, { limits: { maxLossMs: 1000 } })).toMatchObject({
    result: 'passed',
    lostWrites: 80,
  });
  expect(outage(reads, { limits: { maxLossMs: 300 } }).result).toBe('failed');
});

test.each<[IdRange[], string]>([
  [[[302, 401]], 'All 300 writes'],
  [
    [
      [1, 250],
      [260, 401],
    ],
    '9 of 400 acknowledged writes were lost.',
  ],
])('--max-loss does not accept a loss that leaves only the writes %j', (ids, message) => {
  const { failures } = outage([leader(...ids)], { limits: { maxLossMs: 60_000 } });
  expect(failures[0]?.message).toContain(message);
});

test('the advice for losing all writes does not present the loss as an acceptable trade-off', () => {
  expect(outage([leader([302, 401])]).failures[0]?.fix).toMatch(/appendfsync always\.$/);
});

test('a loss that spans two overlapping faults is measured as a whole', () => {
  const runs = [0, 1, 2, 3, 4, 5].map((second): WriteRun => {
    const ids: IdRange = [100 * second + 1, 100 * second + 100];
    return { ids, startMs: 1000 * second, endMs: 1000 * second + 990, outcome: 'acknowledged' };
  });
  const events: HistoryEvent[] = [
    { kind: 'step', atMs: 1000, text: 'cut off db-1', fault: 'partition', members: ['db-1'] },
    { kind: 'step', atMs: 3900, text: 'cut the power', fault: 'power-loss', members: ['db-0'] },
    { kind: 'writes', atMs: 6000, database: 'db', runs },
    {
      kind: 'reads',
      atMs: 6000,
      database: 'db',
      members: [leader([1, 100], [401, 600])],
      isFinal: true,
    },
  ];
  const { failures } = judgeHistory(buildHistory(events, { limits: { maxLossMs: 1000 } }), '');
  expect(failures[0]?.message).toContain('the last 2.9s before the step "cut the power"');
});

test.each([
  ['truncate', 'aof-load-truncated no'],
  ['flip-bit', 'db-0 has started on a damaged file'],
  ['old-disk', 'db-0 has returned with old data'],
] as const)('--max-loss does not accept writes that were lost through %s', (fault, advice) => {
  const runs: WriteRun[] = [{ ids: [1, 300], startMs: 0, endMs: 2990, outcome: 'acknowledged' }];
  const events: HistoryEvent[] = [
    { kind: 'step', atMs: 3000, text: 'damage db-0', fault, members: ['db-0'] },
    { kind: 'writes', atMs: 5000, database: 'db', runs },
    { kind: 'reads', atMs: 5000, database: 'db', members: [leader([1, 100])], isFinal: true },
  ];
  expect(
    judgeHistory(buildHistory(events, { limits: { maxLossMs: 10_000 } }), '').failures,
  ).toMatchObject([
    { message: '200 of 300 acknowledged writes were lost.', fix: expect.stringContaining(advice) },
  ]);
});

test.each<[IdRange[], string | undefined]>([
  [[[352, 401]], 'newest 50'],
  [[[1, 99]], 'oldest 100'],
  [[[302, 401]], undefined],
  [[[355, 401]], undefined],
  [
    [
      [1, 200],
      [302, 401],
    ],
    undefined,
  ],
])(
  'if an http read returns only the write IDs %j, the page limit that the advice suspects is %s',
  (ids, limit) => {
    const layout = layoutOf([group], [{ ...database, workload: 'http' }]);
    const [failure] = outage([leader(...ids)], layout).failures;
    expect(failure?.reason).toBe('lost-writes');
    expect(/limited to the (\w+ \d+)/.exec(failure?.fix ?? '')?.[1]).toBe(limit);
  },
);
