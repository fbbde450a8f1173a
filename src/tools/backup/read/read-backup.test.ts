// What is read of a backup, and what is said of one that can't be read.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { formatSums, sha256 } from '../format/backup-format.ts';
import { folderLocation } from '../storage/folder-location.ts';
import { listBackups, readBackup } from './read-backup.ts';

const NAME = '20261221T010000.000Z-shop.web';
let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ordinal-read-'));
});
afterEach(() => rmSync(root, { recursive: true }));

async function read(files: Readonly<Record<string, string>>, written = files) {
  const place = folderLocation(root, Date.now);
  const draft = await place.create(NAME);
  for (const [file, text] of Object.entries(files)) await draft.write(file, Buffer.from(text));
  const sums = Object.entries(written).map(([file, text]) => [file, sha256(text)] as const);
  await draft.finish(Buffer.from(formatSums(new Map(sums))));
  return await readBackup({ place }, undefined);
}

const objects = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings\n';

it('reading a backup gives its objects, and its volumes with or without files', async () => {
  const volume = { namespace: 'shop', compression: 'zst' } as const;
  const names = ['data.tar.zst.000000', 'data.tar.zst.000001', 'disk.raw.zst.000000'];
  const files = names.map((name) => `volumes/shop/${name}`);
  const parts = Object.fromEntries(files.map((file) => [file, 'part']));
  const backup = await read({ 'backup.yaml': 'format: 2\n', 'objects.yaml': objects, ...parts });
  expect(backup.objects).toMatchObject([{ metadata: { name: 'settings' } }]);
  expect(backup.volumes).toEqual([
    { ...volume, claim: 'data', kind: 'tar', files: files.slice(0, 2), bytes: 8 },
    { ...volume, claim: 'disk', kind: 'raw', files: files.slice(2), bytes: 4 },
  ]);
});

it('an unknown backup format is reported by name, with the remedy', async () => {
  const files = { 'backup.yaml': 'format: 7\n', 'objects.yaml': objects };
  await expect(read(files)).rejects.toMatchObject({
    message: `the backup ${NAME} has format 7, which this version does not support`,
    action: 'use the version of Ordinal that wrote it, or a newer one',
  });
});

it('a file that differs from its checksum is reported as damaged', async () => {
  const files = { 'backup.yaml': 'format: 1\n', 'objects.yaml': objects };
  const changed = read(files, { ...files, 'objects.yaml': 'other' });
  await expect(changed).rejects.toThrow('is damaged: objects.yaml is not what was written');
});

it('a set that was backed up in another namespace is found there', async () => {
  await read({ 'backup.yaml': 'format: 1\n', 'objects.yaml': objects });
  const place = folderLocation(root, Date.now);
  await expect(readBackup({ place }, 'default.web')).rejects.toMatchObject({
    message: 'there is no backup of default.web',
    action: expect.stringContaining('use -n shop --new-namespace default; with only -n shop,'),
  });
  const action = 'see `ordinal backup list SOURCE`';
  await expect(readBackup({ place }, 'default.eb')).rejects.toMatchObject({ action });
});

it('lists backups with their descriptions and sizes', async () => {
  await read({ 'backup.yaml': 'format: 1\n', 'objects.yaml': objects });
  const listed = await listBackups(folderLocation(root, Date.now));
  const size = 167 + objects.length;
  expect(listed).toEqual([{ name: NAME, info: { format: 1 }, size, verifications: [] }]);
});

it('refuses documents whose aliases add up to a huge size', async () => {
  const levels = [1, 2, 3, 4].map((n) => `l${n}: &l${n} [${`*l${n - 1},`.repeat(10)}]\n`);
  const bomb = `${objects}l0: &l0 ${'x'.repeat(200)}\n${levels.join('')}---\n`;
  const files = { 'backup.yaml': 'format: 1\n', 'objects.yaml': bomb.repeat(1000) };
  await expect(read(files)).rejects.toThrow('objects.yaml has excessive aliasing');
});
