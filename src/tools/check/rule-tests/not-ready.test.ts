import { expect, test } from 'vitest';
import { redactHistory, type HistoryEvent } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import { crashLoop, group, buildHistory, layoutOf } from './histories.fixture.ts';

test('a probe is blamed only if it has killed the container', () => {
  const fixFor = (line: string) => judgeHistory(crashLoop(line), '').failures[0]?.fix;
  expect(fixFor('was killed because its startup probe failed')).toContain('A probe kills');
  expect(fixFor('was killed because its liveness probe failed')).toContain('A probe kills');
  expect(fixFor('the startup probe of container db has not succeeded')).toBe('');
});

test('advice names a cause only if the log shows one', () => {
  expect(judgeHistory(crashLoop('lock file exists'), '').failures[0]?.fix).toContain(
    'lock or PID file',
  );
  expect(judgeHistory(crashLoop('goodbye'), '').failures).toMatchObject([
    { reason: 'not-ready', fix: '' },
  ]);
});

test('passwords in logs are hidden', () => {
  const history = redactHistory(crashLoop('bad login sesame'), (text) =>
    text.replaceAll('sesame', '***'),
  );
  expect(judgeHistory(history, '').failures[0]?.evidence).toContain('log of db-0: bad login ***');
});

function afterUpgrade(events: HistoryEvent[], line: string, image = 'etcd:3.5') {
  const members = ['db-0', 'db-1', 'db-2'].map((name) => ({ name, node: '' }));
  const waits = [`${group.object} has 0 of 1 members ready`];
  const history = buildHistory(
    [
      { kind: 'step', atMs: 0, text: 'upgrade', fault: 'upgrade' },
      ...events,
      { kind: 'recovery', atMs: 9, after: 'the upgrade', waitedMs: 9, waits },
      { kind: 'diagnosis', atMs: 9, why: '', logs: [{ member: 'db-0', lines: [line] }] },
    ],
    { isFromPrevious: true, ...layoutOf([{ ...group, members, images: [image] }]) },
  );
  return judgeHistory(history, '').failures[0];
}

test('a scale-down is blamed if it has cost a database its majority', () => {
  const gone = ['db-2', 'db-1'].map((name): HistoryEvent => ({
    kind: 'member',
    atMs: 1,
    name,
    state: 'absent',
  }));
  expect(afterUpgrade(gone, '')).toMatchObject({
    fix: expect.stringMatching(/from 3 members to 1.*quorum/),
    wanted: { change: 'replicas', value: 3, object: group.object },
  });
  expect(afterUpgrade(gone.slice(1), '')?.fix).toBe('');
  expect(afterUpgrade(gone, '', 'redis:8')?.fix).toBe('');
});

test('a changed user ID is reported as the cause only if the log shows a permission error', () => {
  const changed: HistoryEvent = { kind: 'user', atMs: 1, group: group.object, from: 999, to: 1001 };
  expect(afterUpgrade([changed], 'open /data/rows: permission denied')).toMatchObject({
    fix: expect.stringMatching(/as user 1001, but its files belong to user 999/),
    wanted: { change: 'user', value: 999 },
  });
  expect(afterUpgrade([changed], 'goodbye')?.fix).toBe('');
});
