// Runs Vitest with the repository's configuration on one file whose tests are skipped in each way.
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { at } from './source-files.ts';

function run(args: readonly string[], env: NodeJS.ProcessEnv = {}): string {
  const config = 'test/support/skips/vitest.config.ts';
  const words = ['node_modules/vitest/vitest.mjs', 'run', '--config', config, ...args];
  return spawnSync(process.execPath, words, {
    cwd: at('.'),
    env: { ...process.env, NO_COLOR: '1', NOTHING_MISSING: '', GITHUB_ACTIONS: '', ...env },
    encoding: 'utf8',
  }).stdout;
}

test('each missing program is printed once, after the summary, with its count', () => {
  const output = run([]);
  expect(output.slice(output.indexOf('Skipped tests:')).trimEnd().split('\n')).toEqual([
    'Skipped tests:',
    '    4  first-tool is missing',
    '    1  only root may mount',
    '    1  second-tool is missing',
    '    1  see the conditions in test/support/skips/skipping-suite.ts',
  ]);
  // CI takes its counts from the last such line.
  expect(output.match(/^ *Tests .*/gm)).toEqual([expect.stringContaining('1 passed | 6 skipped')]);
});

test('NOTHING_MISSING runs those tests, and what a filter leaves out is not reported', () => {
  const output = run(['-t', 'needs'], { NOTHING_MISSING: 'true' });
  expect(output).toContain('5 passed | 2 skipped');
  expect(output).not.toContain('Skipped tests:');
});
