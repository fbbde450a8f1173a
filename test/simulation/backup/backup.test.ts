// Backup and restore of random clusters; `npm run sim -- --backup --seeds 1000` runs more.
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { runBackup } from './run-backup.ts';

const hasGnuTar = spawnSync('tar', ['--version']).stdout?.includes('GNU tar');

test.skipIf(!hasGnuTar).each([1, 6, 9, 19])(
  'seed %i: the restored cluster differs only where the backup has reported it',
  async (seed) => {
    expect((await runBackup(seed)).violation).toBeUndefined();
  },
);
