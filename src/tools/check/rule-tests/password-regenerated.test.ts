import { expect, test } from 'vitest';
import type { HistoryEvent } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import { buildHistory } from './histories.fixture.ts';

test('a password-regenerated failure omits the unrelated diagnosis of a pod that is still starting', () => {
  const events: HistoryEvent[] = [
    { kind: 'passwords', atMs: 100, changed: ['secret/db'] },
    { kind: 'diagnosis', atMs: 200, why: 'wait for the node', logs: [] },
  ];
  expect(judgeHistory(buildHistory(events), '').failures).toMatchObject([
    { reason: 'password-regenerated', why: '' },
  ]);
});

test('a password that changes in an upgrade from the previous version gives a note, not a failure', () => {
  const events: HistoryEvent[] = [{ kind: 'passwords', atMs: 100, changed: ['secret/db'] }];
  expect(judgeHistory(buildHistory(events, { isFromPrevious: true }), '')).toMatchObject({
    failures: [],
    notes: ['The upgrade changed a password: secret/db.'],
  });
});
