// Each write is a system call, so `backup files` must not make one for each file.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { ARCHIVE_END, encodeEntry } from '../../src/core/archive/tar-encode.ts';
import { formatSums, sha256 } from '../../src/tools/backup/format/backup-format.ts';
import { folderLocation } from '../../src/tools/backup/storage/folder-location.ts';

/** Marks each write of the command with a leading NUL. */
const MARK_WRITES = `const write = process.stdout.write.bind(process.stdout);
  process.stdout.write = (text, ...rest) => write(text && '\\0' + text, ...rest);`;

/** Stores empty files, followed by `end`, in a new folder. */
async function storeBackup(names: readonly string[], end: Buffer): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-budget-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const headers = names.map((name, file) => {
    const attributes = { mode: 0o600, uid: 0, gid: 0, mtime: `${Math.floor(file / 4)}` };
    return encodeEntry({ name, type: 'file', linkName: '', attributes, size: 0 });
  });
  const archive = Buffer.concat([...headers, end]);
  const files = Object.entries({
    'backup.yaml': Buffer.from('{format: 1, set: shop/db}'),
    'objects.yaml': Buffer.from(''),
    'volumes/shop/data.tar.gz.000000': gzipSync(archive),
  });
  const draft = await folderLocation(folder, Date.now).create('20261221T020000.000Z-shop.db');
  for (const [file, content] of files) await draft.write(file, content);
  const sums = new Map(files.map(([file, content]) => [file, sha256(content)]));
  await draft.finish(Buffer.from(formatSums(sums)));
  return folder;
}

test('`backup files` prints many files in each write, and all before an error', async () => {
  const names = Array.from({ length: 1000 }, (_, file) => `order-${file}`);
  const invalidHeader = Buffer.alloc(512, 'x');
  const folder = await storeBackup(names, invalidHeader);
  const preload = `--import=data:text/javascript,${encodeURIComponent(MARK_WRITES)}`;
  const args = [preload, 'bin/ordinal.js', 'backup', 'files', folder];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect(stderr).toContain('ORD_BACKUP_DAMAGED');
  const writes = stdout.split('\0').slice(1);
  // At most one for each 16 KiB of the archive.
  expect(writes.length).toBeLessThanOrEqual(35);
  const lines = writes.join('').trimEnd().split('\n').slice(1);
  expect(lines).toHaveLength(1000);
  expect([lines[3], lines[4], lines.at(-1)]).toEqual([
    '            0  1970-01-01T00:00:00Z  data/order-3',
    '            0  1970-01-01T00:00:01Z  data/order-4',
    '            0  1970-01-01T00:04:09Z  data/order-999',
  ]);
});

test('its JSON has the exact names, and no control character that a terminal would obey', async () => {
  const folder = await storeBackup(['new\nline', 'del\x7f'], ARCHIVE_END);
  const args = ['bin/ordinal.js', 'backup', 'files', folder, '--output=json'];
  const { stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect(stdout).not.toContain('\x7f');
  expect(JSON.parse(stdout).files).toMatchObject([
    { path: 'data/new\nline' },
    { path: 'data/del\x7f' },
  ]);
});
