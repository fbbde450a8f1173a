import { expect, test } from 'vitest';
import type { HistoryEvent } from '../plan/history.ts';
import { file, group, leader, listings, outage } from './histories.fixture.ts';

const lines = ['Error saving: EACCES: permission denied'];
const logged: HistoryEvent = {
  kind: 'logged-errors',
  atMs: 9,
  member: 'db-0',
  group: group.object,
  lines,
};
const lossWith = (files: ReturnType<typeof file>[]) =>
  outage([leader([302, 401])], {}, [logged, ...listings({ files })]).failures[0];

test('a deleted pod that could not write its volume is shown, and the advice is fsGroup', () => {
  expect(lossWith([])).toMatchObject({
    reason: 'lost-writes',
    evidence: expect.arrayContaining([`log of the deleted db-0: ${lines[0]}`]),
    fix: expect.stringContaining('fsGroup'),
  });
});

test('fsGroup is not advised for a permission error if the server can write to its volume', () => {
  expect(lossWith([file('/data/journal', 900)])?.fix).not.toContain('fsGroup');
});
