import { expect, test } from 'vitest';
import { filesToDamage } from './file-changes.ts';
import type { MemberFiles } from './history.ts';

const listing = (files: Record<string, [size: number, modifiedMs: number]>) =>
  ({
    member: 'db-0',
    mounts: [{ claim: 'data-db-0', path: '/data', subPath: '' }],
    files: Object.entries(files).map(([name, [size, modifiedMs]]) => {
      return { path: `/data/${name}`, size, modifiedMs, storage: 'claim' };
    }),
  }) as unknown as MemberFiles;

test('filesToDamage() picks the growing file first, and then the largest other file that was written', () => {
  const earlier = listing({ 'idle.db': [9000, 1], 'old.blk': [700, 1], 'index.db': [10, 1] });
  const now = listing({
    'idle.db': [9000, 1],
    'old.blk': [800, 2],
    'index.db': [200, 2],
    'new.blk': [300, 2],
  });
  expect(filesToDamage(earlier, now).map(({ path }) => path)).toEqual(
    ['new.blk', 'old.blk', 'index.db', 'idle.db'].map((name) => `/data/${name}`),
  );
});
