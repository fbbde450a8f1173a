import { expect, test } from 'vitest';
import type { History, HistoryEvent } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import type { WriteRun } from '../plan/traffic.ts';
import { database, group, buildHistory, layoutOf, leader } from './histories.fixture.ts';

const members = ['db-0', 'db-1', 'db-2'];

/** No write succeeds from 1 s until `backMs`, and two members are away meanwhile. */
function rollingRestart(backMs: number, more: Partial<History> = {}, further: HistoryEvent[] = []) {
  const runs: WriteRun[] = [
    { ids: [1, 9], startMs: 0, endMs: 1000, outcome: 'acknowledged' },
    { ids: [10, 19], startMs: backMs - 50, endMs: backMs, outcome: 'acknowledged' },
  ];
  const events: HistoryEvent[] = [
    { kind: 'step', atMs: 900, text: 'restart statefulset/db', fault: 'rolling-restart' },
    { kind: 'member', atMs: 950, name: 'db-2', state: 'not-ready' },
    { kind: 'member', atMs: 1100, name: 'db-1', state: 'terminating' },
    ...further,
    { kind: 'write-check', atMs: backMs, database: 'db', fromMs: backMs + 1, outcome: 'ok' },
    { kind: 'reads', atMs: backMs, database: 'db', members: [leader([1, 19])], isFinal: true },
    { kind: 'writes', atMs: backMs, database: 'db', runs },
  ];
  const layout = layoutOf([group], [{ ...database, members }]);
  return judgeHistory(buildHistory(events, { name: 'upgrade', ...layout, ...more }), '');
}

test('a rolling restart that stops all writes to replicas gets a note', () => {
  expect(rollingRestart(28_000)).toMatchObject({
    result: 'passed',
    notes: [expect.stringMatching(/for 27s .* only 1 of its 3 members was ready/)],
  });
});

test('a quick failover, and the restart of a single member, get no note about downtime', () => {
  expect(rollingRestart(2000).notes).toEqual([]);
  expect(rollingRestart(28_000, layoutOf([group], [database])).notes).toEqual([]);
});

test("a single server's downtime gets a note if it is long, or if the pod was ready meanwhile", () => {
  expect(rollingRestart(99_000, layoutOf([group], [database])).notes).toEqual([
    expect.stringMatching(/for 98s around a restart of its only server\./),
  ]);
  const ready: HistoryEvent = { kind: 'member', atMs: 3000, name: 'db-0', state: 'ready' };
  expect(rollingRestart(28_000, layoutOf([group], [database]), [ready]).notes).toEqual([
    expect.stringMatching(/ready for the last 25s/),
  ]);
});

test('downtime above --max-downtime fails the check, except in the stop-all scenario', () => {
  const limits = { maxDowntimeMs: 20_000 };
  expect(rollingRestart(28_000, { limits }).failures).toMatchObject([{ reason: 'downtime' }]);
  expect(rollingRestart(28_000, { limits, name: 'stop-all' }).failures).toEqual([]);
});
