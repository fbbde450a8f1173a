import { expect, test } from 'vitest';
import { logEvidence } from './log-evidence.ts';

test('the log excerpt includes an error even if many shutdown lines follow it', () => {
  const error = '12:00:01 E | etcdserver: the member has been permanently removed from the cluster';
  const shutdown = Array.from({ length: 30 }, (_, peer) => `12:00:02 I | stopped peer ${peer}`);
  const log = ['12:00:00 I | starting', error, ...shutdown, ''].join('\n');
  expect(logEvidence(log)).toEqual([error, ...shutdown.slice(-4)]);
});

test('a short log is shown once', () => {
  expect(logEvidence('starting\nFATAL: no space\n')).toEqual(['starting', 'FATAL: no space']);
});

test('an error that repeats does not displace an earlier one', () => {
  const repeated = Array.from({ length: 9 }, (_, second) => `12:00:0${second} error: cancelled`);
  const last = ['a', 'b', 'c', 'd'];
  const log = ['FATAL: removed', ...repeated, ...last].join('\n');
  expect(logEvidence(log)).toEqual(['FATAL: removed', '12:00:08 error: cancelled', ...last]);
});

test("the log excerpt omits MongoDB's connection lines and info-level lines that mention errors", () => {
  const line = (level: string, component: string, rest: string) =>
    `{"s":"${level}",  "c":"${component}",  ${rest}}`;
  const failure = line('F', 'STORAGE', '"msg":"Cannot open the journal"');
  const last = ['a', 'b', 'c', 'd'].map((text) => line('I', 'REPL', `"msg":"${text}"`));
  const retry = line('I', 'REPL', '"msg":"Retrying","attr":{"error":{"code":9001}}');
  const connection = line('I', 'NETWORK', '"msg":"Connection ended"');
  expect(logEvidence([failure, retry, ...last, connection].join('\n'))).toEqual([
    'F Cannot open the journal',
    'I a',
    'I b',
    'I c',
    'I d',
  ]);
});

test.each([
  [
    { level: 'error', ts: '12:00', stacktrace: 'main.go', msg: 'no lease', error: 'timeout' },
    '12:00 error no lease timeout',
  ],
  [
    { level: 'info', msg: 'record', record: { error_severity: 'FATAL', message: 'no space' } },
    'FATAL no space',
  ],
  [{ text: 'other fields' }, '{"text":"other fields"}'],
])('the line %j is shown as %j', (entry, text) => {
  expect(logEvidence(JSON.stringify(entry))).toEqual([text]);
});
