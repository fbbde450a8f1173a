import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CodeCache } from './code-cache.ts';

let home: string;
beforeEach(() => vi.stubEnv('XDG_CACHE_HOME', (home = mkdtempSync(join(tmpdir(), 'cache-')))));
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true });
});

/** Runs a program that loads these chunks, and returns those that it had to compile. */
function run(chunks: readonly number[]): number[] {
  const cache = new CodeCache('program');
  const compiled = chunks.filter((chunk) => {
    const script = new Script(`${'1+'.repeat(chunk)}1`, { cachedData: cache.find(chunk) });
    cache.add(chunk, script);
    return script.cachedDataRejected !== false;
  });
  cache.save();
  return compiled;
}

test('each chunk is compiled once, and chunks loaded after startup are cached in a separate file', () => {
  expect(run([1, 2])).toEqual([1, 2]);
  expect(readdirSync(join(home, 'ordinal'))).toEqual(['program']);
  expect(run([1, 2, 3])).toEqual([3]);
  expect(run([1, 4])).toEqual([4]);
  expect(run([4, 3, 2, 1])).toEqual([]);
  rmSync(join(home, 'ordinal', 'program-later'));
  expect(run([1, 2, 3])).toEqual([3]);
});
