import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { listFiles } from './list-files.ts';

describe.skipIf(process.platform !== 'linux')('the files of a directory', () => {
  const root = mkdtempSync(join(tmpdir(), 'ordinal-list-'));
  afterAll(() => rmSync(root, { recursive: true, force: true }));

  test('omit symlinks, and files that are hidden by other mounts', async () => {
    const top = join(root, 'plain');
    for (const name of ['kept', 'covered']) {
      mkdirSync(join(top, name), { recursive: true });
      writeFileSync(join(top, name, 'file'), 'abc', { mode: 0o600 });
    }
    symlinkSync('kept', join(top, 'to-directory'));
    symlinkSync('kept/file', join(top, 'to-file'));
    expect(await listFiles(top, { at: '/data', hidden: new Set(['/data/covered']) })).toEqual({
      truncated: false,
      files: [
        {
          path: '/data/kept/file',
          size: 3,
          mode: 0o600,
          modifiedMs: expect.any(Number),
          createdMs: expect.any(Number),
        },
      ],
    });
  });

  test('a limit on the files is reported when it is reached', async () => {
    const top = join(root, 'many');
    mkdirSync(top);
    for (const name of ['.hidden', 'a', 'b']) writeFileSync(join(top, name), '');
    const list = (filesMax: number) => listFiles(top, { at: '/', hidden: new Set(), filesMax });
    expect(await list(3)).toMatchObject({ truncated: false, files: { length: 3 } });
    expect(await list(2)).toMatchObject({ truncated: true, files: { length: 2 } });
  });

  test('a tree that is too deep is truncated', async () => {
    const deepest = join(root, 'deep', 'd/'.repeat(50));
    mkdirSync(deepest, { recursive: true });
    writeFileSync(join(deepest, 'file'), '');
    const listing = await listFiles(join(root, 'deep'), { at: '/', hidden: new Set() });
    expect(listing).toEqual({ truncated: true, files: [] });
  });
});
