// The parts of `npm run mutate` that need no Stryker.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { planRuns } from '../../scripts/mutate/plan-runs.mjs';
import { reportText } from '../../scripts/mutate/report-text.mjs';
import { at } from '../support/source-files.ts';

const root = mkdtempSync(join(tmpdir(), 'ordinal-checkout-'));
afterAll(() => rmSync(root, { recursive: true }));
const TESTS = ['src/a/one.test.ts', 'src/a/rules/two.test.ts'];
for (const file of [...TESTS, 'src/a/one.ts', 'src/a/two.ts', 'src/a/rules/x.ts', 'src/b/y.ts']) {
  mkdirSync(dirname(join(root, file)), { recursive: true });
  writeFileSync(join(root, file), '');
}

test('a file runs with its own test or, if it has none, with those in and below its folder', () => {
  const args = ['two.ts:3-9', 'one.ts', 'rules/x.ts', join(root, 'src/a/two.ts:20-30')];
  expect(planRuns(args, { root, cwd: join(root, 'src/a') })).toEqual([
    { targets: ['src/a/two.ts:3-9', 'src/a/two.ts:20-30'], tests: TESTS },
    { targets: ['src/a/one.ts'], tests: [TESTS[0]] },
    { targets: ['src/a/rules/x.ts'], tests: [TESTS[1]] },
  ]);
});

test.for<[string[], string]>([
  [[], 'name a file'],
  [['src/a/one.ts', 'src/a/three.ts'], 'there is no file src/a/three.ts'],
  [['src/a'], 'there is no file src/a'],
  [['src/a/one.test.ts'], 'is not product code'],
  [['src/b/y.ts'], 'src/b/y.ts has no tests beside it; write src/b/y.test.ts'],
])('%j is refused: %s', ([args, message]) => {
  expect(() => planRuns(args, { root, cwd: root })).toThrow(message);
});

test('a wrong argument fails before anything is installed, and leaves nothing behind', () => {
  const empty = mkdtempSync(join(root, 'home-'));
  const env = { TMPDIR: empty, XDG_CACHE_HOME: empty };
  const args = [at('scripts/mutate.mjs'), 'missing.ts'];
  const { status, stderr } = spawnSync(process.execPath, args, { env, encoding: 'utf8' });
  expect([status, stderr]).toEqual([1, 'mutate: there is no file missing.ts\n']);
  expect(readdirSync(empty)).toEqual([]);
});

test('the report has the share of caught mutations, and each survivor with its line and change', () => {
  const source = 'const goes =\n  isOld &&\n  isCopied;';
  const mutant = (status: string, line = 2) => ({
    status,
    replacement: 'true',
    location: { start: { line, column: 3 }, end: { line: 3, column: 11 } },
  });
  const others = ['Survived', 'Killed', 'Killed', 'Killed', 'Timeout', 'Ignored'];
  const mutants = [mutant('NoCoverage', 3), ...others.map((status) => mutant(status))];
  expect(reportText({ files: { 'a.ts': { source, mutants } } }).split('\n')).toEqual([
    'a.ts: 4 of 6 mutations caught (66 %)',
    '  a.ts:2:3',
    '    - isOld && isCopied',
    '    + true',
    '  a.ts:3:3 (no test runs this code)',
    '    - isCopied',
    '    + true',
    '',
  ]);
});
