import { expect, test } from 'vitest';
import type { WrittenFile } from '../../api/ordinal/written-files.ts';
import { reportOf } from './check-report.ts';
import { redactHistory, type History, type HistoryEvent, type MemberFiles } from './history.ts';
import { judge } from './judge.ts';
import { exitCodeOf } from './report.ts';
import type { IdRange, MemberRead, WriteRun } from './traffic.ts';

const group = {
  object: 'statefulset/db',
  isStore: true,
  isTarget: true,
  members: [],
  images: [],
  initContainers: [],
  hasReadinessProbe: true,
};
const database = {
  name: 'db',
  workload: 'redis',
  groups: [group.object],
  credentials: '',
  members: ['db-0'],
  endpoint: '',
} as const;

function historyOf(events: HistoryEvent[], more: Partial<History> = {}): History {
  const layout = {
    groups: [group],
    databases: events.some(({ kind }) => kind === 'writes') ? [database] : [],
    refused: [],
  };
  return {
    format: 1,
    name: 'power-loss',
    schedule: [],
    isFromPrevious: false,
    comparesFiles: true,
    layout,
    limits: {},
    durationMs: 5000,
    events,
    ...more,
  };
}

/** One write every 10 ms: the IDs 1 to 300 before the fault at 3 s, and 100 more after it. */
function outage(reads: MemberRead[], more: Partial<History> = {}) {
  const runs: WriteRun[] = [
    { ids: [1, 300], startMs: 0, endMs: 2990, outcome: 'acknowledged' },
    { ids: [301, 301], startMs: 2990, endMs: 4000, outcome: 'unknown' },
    { ids: [302, 401], startMs: 4000, endMs: 5000, outcome: 'acknowledged' },
  ];
  const events: HistoryEvent[] = [
    { kind: 'step', atMs: 3000, text: 'cut the power', fault: 'power-loss', members: ['db-0'] },
    { kind: 'writes', atMs: 5000, database: 'db', runs },
    { kind: 'reads', atMs: 5000, database: 'db', members: reads, isFinal: true },
  ];
  return judge(historyOf(events, more), '');
}
const leader = (...ids: IdRange[]): MemberRead => ({ member: 'db-0', role: 'leader', ids });

test('a write without an acknowledgement may be missing', () => {
  expect(outage([leader([1, 300], [302, 401])])).toMatchObject({
    result: 'passed',
    lostWrites: 0,
    acknowledgedWrites: 400,
  });
});

test('the last writes before a power failure are reported as a time, which --max-loss can accept', () => {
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
])('--max-loss does not accept that only %j is left', (ids, message) => {
  const { failures } = outage([leader(...ids)], { limits: { maxLossMs: 60_000 } });
  expect(failures[0]?.message).toContain(message);
});

test('the loss of everything is not called a trade-off', () => {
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
  const { failures } = judge(historyOf(events, { limits: { maxLossMs: 1000 } }), '');
  expect(failures[0]?.message).toContain('the last 2.9s before the step "cut the power"');
});

test.each([
  ['truncate', 'aof-load-truncated no'],
  ['flip-bit', 'db-0 has started on a damaged file'],
  ['old-disk', 'db-0 has returned with old data'],
] as const)('--max-loss does not accept what %s has destroyed', (fault, advice) => {
  const runs: WriteRun[] = [{ ids: [1, 300], startMs: 0, endMs: 2990, outcome: 'acknowledged' }];
  const events: HistoryEvent[] = [
    { kind: 'step', atMs: 3000, text: 'damage db-0', fault, members: ['db-0'] },
    { kind: 'writes', atMs: 5000, database: 'db', runs },
    { kind: 'reads', atMs: 5000, database: 'db', members: [leader([1, 100])], isFinal: true },
  ];
  expect(judge(historyOf(events, { limits: { maxLossMs: 10_000 } }), '').failures).toMatchObject([
    { message: '200 of 300 acknowledged writes were lost.', fix: expect.stringContaining(advice) },
  ]);
});

test('a changed password is not explained by a pod that is still starting', () => {
  const events: HistoryEvent[] = [
    { kind: 'passwords', atMs: 100, changed: ['secret/db'] },
    { kind: 'diagnosis', atMs: 200, why: 'wait for the node', logs: [] },
  ];
  expect(judge(historyOf(events), '').failures).toMatchObject([
    { reason: 'password-regenerated', why: '' },
  ]);
});

test('a replica that lacks writes fails, although the leader has them', () => {
  const { failures } = outage([leader([1, 401]), { member: 'db-1', role: 'follower', ids: [] }]);
  expect(failures).toMatchObject([
    { reason: 'members-disagree', evidence: ['db-1 lacks all 401 writes: 1-401'] },
  ]);
});

test('a database that cannot be read has not passed', () => {
  expect(outage([{ member: 'db-0', error: 'LOADING' }])).toMatchObject({
    lostWrites: null,
    failures: [{ reason: 'read-fails' }],
  });
});

const file = (path: string, createdMs = -900): WrittenFile => ({
  path,
  size: 10,
  mode: 0o644,
  modifiedMs: createdMs,
  createdMs,
  storage: 'claim',
});
const mount = { path: '/data', subPath: '', claim: 'data-db-0', volume: 'pv-1' };
const sqlite = [{ path: '/data/app.db', tables: { users: true } }];
const files = [file('/data/app.db'), file('/data/segments/0001')];

test.each<[string, Partial<MemberFiles>, string[]]>([
  ['nothing has changed', {}, []],
  ['a segment was rotated', { files: [file('/data/app.db'), file('/data/segments/0002', 50)] }, []],
  ['a file is gone', { files: [file('/data/segments/0001')] }, ['files-lost']],
  [
    'another PVC is mounted',
    { mounts: [{ ...mount, claim: 'new', volume: 'pv-2' }] },
    ['data-left-behind'],
  ],
  [
    'a subPath was added',
    { mounts: [{ ...mount, subPath: 'db' }], files: [file('/data/app.db', 50)] },
    ['data-left-behind'],
  ],
  ['a table is gone', { sqlite: [{ path: '/data/app.db', tables: {} }] }, ['database-damaged']],
])('when %s, the files give %j', (_what, change, reasons) => {
  const member = {
    member: 'db-0',
    group: group.object,
    startedMs: -1000,
    namesMount: true,
    mounts: [mount],
    files,
    sqlite,
  };
  const history = historyOf([
    { kind: 'files', atMs: 0, moment: 'before', members: [member], claims: [mount.claim] },
    {
      kind: 'files',
      atMs: 99,
      moment: 'after',
      members: [{ ...member, ...change }],
      claims: [mount.claim],
    },
  ]);
  expect(judge(history, '').failures.map(({ reason }) => reason)).toEqual(reasons);
});

test.each([
  ['leader', ['files-lost']],
  ['follower', []],
] as const)('a %s that was not read and has replaced all its files gives %j', (role, reasons) => {
  const listing = (moment: 'before' | 'after', createdMs: number): HistoryEvent => {
    const own = ['a', 'b', 'c', 'd'].map((name) => file(`/data/${name}`, createdMs));
    const member = { member: 'db-0', group: group.object, startedMs: -1000, namesMount: true };
    const members = [{ ...member, mounts: [mount], files: own, sqlite: [] }];
    return { kind: 'files', atMs: createdMs + 10, moment, members, claims: [mount.claim] };
  };
  const history = historyOf([
    listing('before', -900),
    { kind: 'roles', atMs: 0, database: 'db', roles: { 'db-0': role } },
    listing('after', 50),
  ]);
  expect(judge(history, '').failures.map(({ reason }) => reason)).toEqual(reasons);
});

const crashLoop = (line: string) =>
  historyOf([
    { kind: 'step', atMs: 0, text: 'kill db-0', fault: 'crash' },
    { kind: 'recovery', atMs: 9, after: 'the kill', waitedMs: 9, waits: ['db-0 is not ready'] },
    { kind: 'diagnosis', atMs: 9, why: '', logs: [{ member: 'db-0', lines: [line] }] },
  ]);

test('a probe is blamed only if it has killed the container', () => {
  const fixFor = (line: string) => judge(crashLoop(line), '').failures[0]?.fix;
  expect(fixFor('was killed because its startup probe failed')).toContain('A probe kills');
  expect(fixFor('was killed because its liveness probe failed')).toContain('A probe kills');
  expect(fixFor('the startup probe of container db has not succeeded')).toBe('');
});

test('advice names a cause only if the log shows one', () => {
  expect(judge(crashLoop('lock file exists'), '').failures[0]?.fix).toContain('lock or PID file');
  expect(judge(crashLoop('goodbye'), '').failures).toMatchObject([
    { reason: 'not-ready', fix: '' },
  ]);
});

test('passwords in logs are hidden', () => {
  const history = redactHistory(crashLoop('bad login sesame'), (text) =>
    text.replaceAll('sesame', '***'),
  );
  expect(judge(history, '').failures[0]?.evidence).toContain('log of db-0: bad login ***');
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
    return historyOf(events, { layout });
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

test('a write without an acknowledgement must stay once a member has returned it', () => {
  const runs: WriteRun[] = [
    { ids: [1, 9], startMs: 0, endMs: 90, outcome: 'acknowledged' },
    { ids: [10, 12], startMs: 90, endMs: 99, outcome: 'unknown' },
  ];
  const earlier: MemberRead[] = [leader([1, 9]), { member: 'db-1', ids: [[1, 12]] }];
  const history = historyOf([
    { kind: 'reads', atMs: 100, database: 'db', members: earlier, isFinal: false },
    { kind: 'reads', atMs: 200, database: 'db', members: [leader([1, 9])], isFinal: true },
    { kind: 'writes', atMs: 200, database: 'db', runs },
  ]);
  expect(judge(history, '').failures).toMatchObject([
    {
      reason: 'vanished-writes',
      evidence: expect.arrayContaining(['missing IDs: 10-12', 'they were read from db-1']),
    },
  ]);
});

test('the advice for a server that is killed says how its database shuts down', () => {
  const fixFor = (image: string) => {
    const stopped = {
      kind: 'stopped',
      atMs: 0,
      pod: 'db-0',
      group: group.object,
      graceSeconds: 30,
      killed: ['db'],
    };
    const layout = { groups: [{ ...group, images: [image] }], databases: [], refused: [] };
    return judge(historyOf([stopped as HistoryEvent], { name: 'restart', layout }), '').failures[0]
      ?.fix;
  };
  expect(fixFor('postgres:17')).toMatch(/^After SIGTERM, PostgreSQL waits/);
  expect(fixFor('app:1')).toMatch(/^Process 1/);
});
