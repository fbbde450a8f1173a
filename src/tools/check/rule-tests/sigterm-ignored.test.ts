import { expect, test } from 'vitest';
import type { HistoryEvent } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import { logEvidence } from '../plan/log-evidence.ts';
import { group, buildHistory } from './histories.fixture.ts';

test('the advice for a server that ignores SIGTERM explains how to shut its database down', () => {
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
    return judgeHistory(buildHistory([stopped as HistoryEvent], { name: 'restart', layout }), '')
      .failures[0]?.fix;
  };
  expect(fixFor('postgres:17')).toMatch(/^After SIGTERM, PostgreSQL waits/);
  expect(fixFor('app:1')).toMatch(/^Process 1/);
});

test.each([
  ['LOG:  received smart shutdown request', /preStop hook/, 'interrupt-hook'],
  ['waiting for 3 open connections', /time limit/, undefined],
])(
  'for a killed server that logs "%s", the advice addresses that cause and does not suggest `exec`',
  (line, advice, change) => {
    const late = {
      pod: 'db-0',
      group: group.object,
      graceSeconds: 30,
      killed: ['db'],
      lines: [line],
    };
    const history = buildHistory([{ kind: 'stopped', atMs: 0, ...late }], { name: 'restart' });
    const [failure] = judgeHistory(history, '').failures;
    expect(failure?.fix).toMatch(advice);
    expect(failure?.fix).not.toContain('`exec`');
    expect(failure?.wanted?.change).toBe(change);
  },
);

test.each([
  ["Writing initial AOF, can't exit.", /preStop hook that repeats the signal/],
  ["Error trying to save the DB, can't exit.", /cannot save its snapshot/],
])('the refusal "%s" is quoted, and the entry point is not blamed', (text, advice) => {
  const refusal = `1:S 04 Jan 2027 18:42:49.043 # ${text}`;
  const later = Array.from({ length: 20 }, (_, index) => `1:S * Background job ${index} is done`);
  const lines = logEvidence([refusal, ...later].join('\n'));
  const late = { pod: 'db-0', group: group.object, graceSeconds: 30, killed: ['db'], lines };
  const history = buildHistory([{ kind: 'stopped', atMs: 0, ...late }], { name: 'restart' });
  const [failure] = judgeHistory(history, '').failures;
  expect(failure?.evidence).toContain(`log of db-0: ${refusal}`);
  expect(failure?.fix).toMatch(advice);
  expect(failure?.fix).not.toContain('entry point');
});
