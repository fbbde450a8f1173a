import { expect, test } from 'vitest';
import { BACKUP_FLAGS } from '../../tools/backup/plan/backup-arguments.ts';
import { duration } from '../options.ts';
import { backupCommand } from './backup.ts';

test('BACKUP_FLAGS, which audit uses to parse backup commands, matches the options of the backup command', () => {
  expect(backupCommand().options.map(({ flags }) => flags)).toEqual(BACKUP_FLAGS);
});

test('a duration may have days', () => {
  expect(['30d', '1d12h', '0.5d'].map(duration)).toEqual(['720h', '36h', '12h'].map(duration));
  for (const text of ['d', '0d', '-1d', '7days', '1d2']) expect(() => duration(text)).toThrow('7d');
});
