// The disk of a volume, read by a user who can't mount it.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { commandRunner, missingTools, runOrThrow } from '../runtime/command-runner.ts';
import { notInstalled, skipFor } from '../runtime/skip-reasons.fixture.ts';
import { unpackDisk } from './unpack-disk.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-unpack '));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const runner = commandRunner();
const missing = missingTools(['mkfs.ext4', 'debugfs', 'e2fsck']);

test(
  'a disk image is unpacked into a directory, and the image is kept',
  skipFor(notInstalled(missing)),
  async () => {
    const path = join(folder, 'pvc-1');
    mkdirSync(join(folder, 'content', 'below'), { recursive: true });
    writeFileSync(join(folder, 'content', 'below', 'file'), 'data');
    const make = ['mkfs.ext4', '-q', '-d', join(folder, 'content'), `${path}.disk`, '8M'];
    await runOrThrow(runner, make, { code: 'ORD_VOLUME_DISK', what: 'no disk' });
    mkdirSync(path); // where it was mounted
    expect(await unpackDisk(runner, path)).toBe(true);
    expect(readFileSync(join(path, 'below', 'file'), 'utf8')).toBe('data');
    expect([`${path}.disk`, `${path}.disk.unpacked`].map((one) => existsSync(one))).toEqual([
      false,
      true,
    ]);
    expect(await unpackDisk(runner, path)).toBe(false);
  },
);

test('a file that is no disk image is refused and left unchanged', async () => {
  const path = join(folder, 'pvc-2');
  writeFileSync(`${path}.disk`, 'something else');
  await expect(unpackDisk(runner, path)).rejects.toMatchObject({ code: 'ORD_VOLUME_DISK' });
  expect(readFileSync(`${path}.disk`, 'utf8')).toBe('something else');
  expect(existsSync(path)).toBe(false);
});
