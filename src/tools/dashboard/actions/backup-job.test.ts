import { expect, test } from 'vitest';
import { commandText } from '../../explain/written.ts';
import type { DashboardAction } from '../action-protocol.ts';
import { backupJob } from './backup-job.ts';

const target = { kind: 'OrdinalSet', namespace: 'shop', name: 'db' };
const lineOf = (action: Omit<DashboardAction, 'target'>) =>
  backupJob({ value: 'b/one', ...action, target })
    .commands.map(commandText)
    .join();

test('a path is passed as one argument, and never as an option', () => {
  expect(lineOf({ type: 'backup', value: "-it's here" })).toBe(
    `ordinal backup './-it'\\''s here' ordinalset/db -n shop`,
  );
});

test.each<[Omit<DashboardAction, 'target'>, string]>([
  [{ type: 'restoreMissing' }, ''],
  [{ type: 'restoreInPlace', options: { suspend: true } }, ' --in-place --suspend'],
  [{ type: 'restore', other: 'copy' }, ' --new-name copy'],
  [
    { type: 'restore', other: 'db', options: { newNamespace: 'test' } },
    ' --new-namespace test --isolated',
  ],
])('a restore gets only the options that were chosen: %j', (action, flags) => {
  expect(lineOf(action)).toBe(`ordinal restore b/one ordinalset/db -n shop${flags}`);
});

test.each([
  ['db', 'a different name'],
  ['--in-place', 'must begin with'],
  ['', 'must begin with'],
])('the copy cannot have the name "%s"', (other, sentence) => {
  expect(() => lineOf({ type: 'restore', other })).toThrow(sentence);
});
