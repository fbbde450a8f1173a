import { expect, test } from 'vitest';
import { programMounts } from './machine-root.ts';

test('programMounts() returns the host mounts that may hold programs, but not the volumes of pods', () => {
  const paths = [
    '/',
    '/usr/local',
    '/home',
    '/srv/data',
    '/srv/data/volumes/pvc-1',
    '/srv/database',
  ];
  const mounts = paths.map((path) => ({ path, options: [] }));
  expect(programMounts(mounts, ['/srv/data'])).toEqual([
    '/usr/local',
    '/srv/data',
    '/srv/database',
  ]);
});
