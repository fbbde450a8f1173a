import { expect, test } from 'vitest';
import { classifyVolumeFiles } from './volume-files.ts';

test('classifyVolumeFiles() separates live volumes from unchanging files, such as a disk shared with a snapshot', () => {
  const names = 'a a.disk a.growing b c c.disk c.shared d.disk.new b.disk.unpacked snapshots';
  expect(classifyVolumeFiles(names.split(' '))).toEqual({
    live: ['a', 'b'],
    unchanging: ['a.growing', 'c.disk', 'c.shared', 'snapshots'],
  });
});
