import { expect, test } from 'vitest';
import type { MemberFiles } from '../plan/history.ts';
import { file, buildHistory, listings, mount, reasonsOf } from './histories.fixture.ts';

test.each<[string, Partial<MemberFiles>]>([
  ['another PVC is mounted', { mounts: [{ ...mount, claim: 'new', volume: 'pv-2' }] }],
  [
    'a subPath was added',
    { mounts: [{ ...mount, subPath: 'db' }], files: [file('/data/app.db', 50)] },
  ],
])('check reports data-left-behind when %s', (_what, change) => {
  expect(reasonsOf(buildHistory(listings({}, change)))).toEqual(['data-left-behind']);
});

test('files that were moved into the new subPath are not reported as left behind', () => {
  const change = { mounts: [{ ...mount, subPath: 'db' }] };
  expect(reasonsOf(buildHistory(listings({}, change)))).toEqual([]);
});
