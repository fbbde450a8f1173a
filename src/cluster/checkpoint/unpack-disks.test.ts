import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { notInstalled, skipFor } from '../node/runtime/skip-reasons.fixture.ts';
import { BodyReader, type ByteRange } from './body-reader.ts';
import { unpackDisks } from './unpack-disks.ts';

const MIB = 2 ** 20;
const HEADER = Buffer.from('what comes before the archive');
const hasGnuTar = String(spawnSync('tar', ['--version']).stdout).includes('GNU tar');

/** Archives sparse files of these names as `ordinal save` does. */
function archiveOf(names: readonly string[], ...flags: string[]) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'ordinal-disks-'));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const from = join(folder, 'from');
  const to = join(folder, 'to');
  const path = join(folder, 'file');
  for (const one of [from, to]) fs.mkdirSync(one);
  for (const name of names) {
    const file = fs.openSync(join(from, name), 'w', 0o640);
    fs.writeSync(file, randomBytes(1.5 * MIB), 0, undefined, MIB);
    fs.writeSync(file, randomBytes(100), 0, undefined, 4 * MIB + 7);
    fs.ftruncateSync(file, 6 * MIB);
    fs.closeSync(file);
  }
  const create = ['--create', '--sparse', '--format=posix', '--owner=0', '--group=0', '--file=-'];
  const tar = execFileSync('tar', [...create, ...flags, '-C', from, ...names], {
    maxBuffer: Infinity,
  });
  fs.writeFileSync(path, Buffer.concat([HEADER, tar]));
  return { from, to, path, part: { offset: HEADER.length, bytes: tar.length } };
}

const unpack = (path: string, part: ByteRange, folder: string) =>
  BodyReader.with(path, fs.statSync(path).size, (body) => unpackDisks(body, part, folder));

describe('unpackDisks', skipFor(notInstalled(hasGnuTar ? [] : ['tar'])), () => {
  test('unpacks the disk images at the start of the archive as sparse files, and leaves the other entries to tar', async () => {
    const { from, to, path, part } = archiveOf(['a.disk', 'b.disk', 'other', 'c.disk']);
    const rest = await unpack(path, part, to);
    expect(fs.readdirSync(to)).toEqual(['a.disk', 'b.disk']);
    for (const name of fs.readdirSync(to)) {
      expect(fs.readFileSync(join(to, name)).equals(fs.readFileSync(join(from, name)))).toBe(true);
      const { mode, blocks } = fs.statSync(join(to, name));
      expect(mode).toBe(fs.statSync(join(from, name)).mode);
      expect(blocks * 512).toBeLessThan(3 * MIB);
    }
    const input = fs.readFileSync(path).subarray(rest.offset, rest.offset + rest.bytes);
    const listed = spawnSync('tar', ['--list', '--file=-'], { input, encoding: 'utf8' });
    expect(listed.stdout).toBe('other\nc.disk\n');
  });

  test.each([
    ['has a path', '--transform=s,^,../,'],
    ['has another owner', '--owner=7'],
    ['has another sparse format', '--sparse-version=0.1'],
  ])('does not unpack a disk that %s, and leaves it to tar', async (_, flag) => {
    const { to, path, part } = archiveOf(['a.disk'], flag);
    expect(await unpack(path, part, to)).toEqual(part);
    expect(fs.readdirSync(to)).toEqual([]);
  });

  test('does not read beyond the archive', async () => {
    const { to, path, part } = archiveOf(['a.disk']);
    const short = { ...part, bytes: MIB };
    expect(await unpack(path, short, to)).toEqual(short);
  });
});
