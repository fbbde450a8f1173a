import {
  appendFileSync,
  chmodSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { readCache, writeCache } from './cache-directory.ts';

let home: string;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'ordinal-cache-'));
  vi.stubEnv('XDG_CACHE_HOME', home);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true });
});

test('a cached file is read back until it is replaced', () => {
  expect(readCache('a')).toBeUndefined();
  writeCache('a', 'one');
  writeCache('a', 'two');
  expect(readCache('a')?.toString()).toBe('two');
  expect(readdirSync(join(home, 'ordinal'))).toEqual(['a']);
});

test('a damaged cache file counts as missing', () => {
  writeCache('a', 'one');
  appendFileSync(join(home, 'ordinal', 'a'), 'x');
  expect(readCache('a')).toBeUndefined();
  writeFileSync(join(home, 'ordinal', 'a'), '');
  expect(readCache('a')).toBeUndefined();
});

test('a file that others may write is not trusted', () => {
  writeCache('a', 'mine?');
  chmodSync(join(home, 'ordinal', 'a'), 0o666);
  expect(readCache('a')).toBeUndefined();
});

test('the oldest cache files are deleted when there are too many', () => {
  writeCache('old', '');
  const before = new Date(Date.now() - 10_000);
  utimesSync(join(home, 'ordinal', 'old'), before, before);
  for (let number = 0; number < 63; number++) writeCache(`${number}`, '');
  expect(readdirSync(join(home, 'ordinal'))).toContain('old');
  writeCache('new', '');
  const left = readdirSync(join(home, 'ordinal'));
  expect([left.length, left.includes('old'), left.includes('new')]).toEqual([64, false, true]);
});

test('a cache folder that cannot be created causes no error', () => {
  vi.stubEnv('XDG_CACHE_HOME', '/dev/null');
  writeCache('a', 'x');
  expect(readCache('a')).toBeUndefined();
});
