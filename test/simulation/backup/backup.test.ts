// Backup and restore of random clusters; `npm run sim -- --backup --seeds 1000` runs more.
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { runBackup } from './run-backup.ts';
import { runCrashing } from './run-crashing.ts';
import { runOwned } from './run-owned.ts';

const hasGnuTar = spawnSync('tar', ['--version']).stdout?.includes('GNU tar');

test.skipIf(!hasGnuTar).each([1, 6, 9, 19, 7028])(
  'seed %i: the restored cluster differs only where the backup has reported it',
  async (seed) => {
    expect((await runBackup(seed)).violation).toBeUndefined();
  },
);

// Restores without blockers and breaks fail these seeds, each for another invariant.
test.skipIf(!hasGnuTar).each([1, 6, 10, 15])(
  'seed %i: the data comes back although a GitOps tool owns the application',
  async (seed) => {
    expect((await runOwned(seed)).violation).toBeUndefined();
  },
);
