import { expect, test } from 'vitest';
import { systemClock } from '../../core/base/clock.ts';
import { needsAction, waitsForUser } from './update-conditions.ts';

const SINCE = '2026-01-01T00:00:00Z';
const ready = {
  type: 'Ready',
  status: 'False',
  reason: 'Down',
  message: '',
  lastTransitionTime: SINCE,
};
const object = { apiVersion: 'v1', kind: 'Db', metadata: {}, status: { conditions: [ready] } };
const after = (minutes: number) => ({
  ...systemClock,
  now: () => Date.parse(SINCE) + minutes * 60_000,
});

test('waitsForUser() is true at once if an action is needed, and after ten minutes for a wait with needsHelp', () => {
  const down = { reason: 'Down', message: '' };
  expect(waitsForUser(object, needsAction('Down', ''), after(0))).toBe(true);
  expect(waitsForUser(object, { ...down, needsHelp: true }, after(9))).toBe(false);
  expect(waitsForUser(object, { ...down, needsHelp: true }, after(11))).toBe(true);
  expect(waitsForUser(object, down, after(11))).toBe(false);
});
