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
// In the last three, an outage interrupts the unpacking, a member only has to be released, and a
// backup runs while placeholders keep the members down.
test.skipIf(!hasGnuTar).each([1, 6, 10, 15, 376_535_009, 376_535_011, 376_535_014])(
  'seed %i: the data comes back although a GitOps tool owns the application',
  async (seed) => {
    expect((await runOwned(seed)).violation).toBeUndefined();
  },
);

// These seeds fail if a broken connection or a lack of memory counts against a backup,
// if one moment of readiness counts as working, or if a restore deletes the replaced data.
// In seed 1009, a restore is killed while it unpacks, and an outage interrupts the next one.
test.skipIf(!hasGnuTar).each([1, 2, 4, 1009])(
  'seed %i: a verification tells the truth, and a restore can be taken back',
  async (seed) => {
    expect((await runCrashing(seed)).violation).toBeUndefined();
  },
);
