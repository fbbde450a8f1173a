import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { readVolumeFile } from './volume-file.ts';

const dir = mkdtempSync(join(tmpdir(), 'ord-file-'));
afterAll(() => rmSync(dir, { recursive: true }));
const volume = join(dir, 'volume');
mkdirSync(join(volume, 'sub'), { recursive: true });
writeFileSync(join(dir, 'secret'), 'of the machine');
writeFileSync(join(volume, 'sub', 'env'), 'text');
symlinkSync('sub/env', join(volume, 'inside'));
symlinkSync('../secret', join(volume, 'outside'));

test('readVolumeFile() reads files and symlinks inside the volume, and refuses symlinks that lead outside', async () => {
  expect(await readVolumeFile(volume, 'sub/env')).toBe('text');
  expect(await readVolumeFile(volume, 'inside')).toBe('text');
  expect(await readVolumeFile(volume, 'absent')).toBeUndefined();
  await expect(readVolumeFile(volume, 'outside')).rejects.toThrow('points outside the volume');
  await expect(readVolumeFile(volume, 'sub')).rejects.toThrow('is not a file');
});
