import { expect, test } from 'vitest';
import { toByteString } from '../../format/file-paths.ts';
import { rawEntry, type BackupArchiveEntry } from '../../format/visit-archive.ts';
import { ListedFiles } from './listed-files.ts';

const entryOf = (name: string, more: Partial<BackupArchiveEntry> = {}) => ({
  ...rawEntry('data', 4),
  path: `data/${name}`,
  ...more,
});
const lineOf = (inode: string, ctime = 'then') =>
  `{"size":4,"mtime":"then","ctime":"${ctime}","inode":${inode},"message_type":"node"}`;

function visiting() {
  const seen: string[] = [];
  const files = new ListedFiles(({ path, type, linkName }) => {
    seen.push(`${type} ${path} ${linkName}`.trim());
    return { write() {}, end() {} };
  });
  return { files, seen };
}

test('files are linked only if their inodes and times are the same, whatever their names', () => {
  const { files, seen } = visiting();
  const [large, next] = ['18446744073709551000', '18446744073709551001'];
  const lossy = toByteString('\uFFFD');
  const listed = [
    ['a', lineOf(large)],
    ['b', lineOf(large, 'later')],
    [lossy, lineOf(next)],
    [lossy, lineOf(large)],
  ] as const;
  for (const [name, line] of listed) files.addListed(entryOf(name), line);
  for (const name of ['a', 'b', '\xe8', '\xe9']) files.beginDumped(entryOf(name));
  expect(seen).toEqual(['file data/a', 'file data/b', 'file data/\xe8', 'link data/\xe9 a']);
});

test('a FIFO is reported once, and does not become an empty file', () => {
  const { files, seen } = visiting();
  files.addListed(entryOf('pipe', { type: 'fifo', bytes: 0 }), '{}');
  files.beginDumped(entryOf('pipe', { bytes: 0 }));
  expect(seen).toEqual(['fifo data/pipe']);
});
