import { expect, test } from 'vitest';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { SharedFolders } from './shared-folders.ts';

function setUp() {
  const clock = new ManualClock();
  const folders = new SharedFolders(clock);
  const warned: string[] = [];
  const mount = (podUid: string, node: string, volume: string, folder = '/disk') =>
    folders.add({ podUid, node, volume, folder, warn: () => void warned.push(podUid) });
  mount('db-0', 'a', 'disk-a');
  return { clock, folders, warned, mount };
}

test('both pods are warned of a folder that their volumes share, and again before the event expires', () => {
  const { clock, warned, mount } = setUp();
  mount('db-1', 'b', 'disk-b');
  mount('db-1', 'b', 'disk-b');
  expect(warned).toEqual(['db-0', 'db-1']);
  clock.advance(31 * 60_000);
  mount('db-1', 'b', 'disk-b');
  expect(warned).toHaveLength(4);
});

test.for<[string, string, string, string]>([
  ['is on the same node', 'a', 'disk-b', '/disk'],
  ['is the same', 'b', 'disk-a', '/disk'],
  ['has another folder', 'b', 'disk-b', '/other'],
])('there is no warning if the second volume %s', ([, node, volume, folder]) => {
  const { warned, mount } = setUp();
  mount('db-1', node, volume, folder);
  expect(warned).toEqual([]);
});

test('a pod that is gone shares nothing', () => {
  const { folders, warned, mount } = setUp();
  folders.release('db-0');
  mount('db-1', 'b', 'disk-b');
  expect(warned).toEqual([]);
});
