// What .ci/run would run in each mode, and how it judges the known failures.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { scenarios, selectRuns } from '../scenarios/catalog.ts';
import type { Run } from '../scenarios/suite.ts';
import { at } from '../support/source-files.ts';

const env = { PATH: process.env['PATH'] };
const run = (...args: string[]) => execFileSync(at('.ci/run'), args, { env, encoding: 'utf8' });
const titlesOf = (runs: Run[]) =>
  runs.map(({ scenario, profile }) => `${scenario.name} ${profile}`).toSorted();

/** What the stages with `--shard` and the stages `rows` and `sound-sets` select together. */
function shardedRuns(mode: string): Run[] {
  const commands = run(mode, '--dry-run').split('\n');
  return commands.flatMap((command) => {
    const [shard, number = 1, of = 1] =
      /test\/real\/run.mjs .*--shard (\d+)\/(\d+)/.exec(command) ?? [];
    if (!shard && !/^(rows|sound-sets): /.test(command)) return [];
    const names = /--scenario (\S+)/.exec(command)?.[1]?.split(',');
    return selectRuns({
      cluster: 'real',
      ...(names && { scenarios: names }),
      oneProfile: command.includes('--one-profile'),
      shard: { number: Number(number), of: Number(of) },
    });
  });
}

const realNames = scenarios
  .filter((scenario) => !scenario.needsEmbeddedCluster)
  .map(({ name }) => name);

test('the gate runs each real scenario once, and uses all four general profiles', () => {
  const runs = shardedRuns('--release');
  expect(runs.map(({ scenario }) => scenario.name).toSorted()).toEqual(realNames.toSorted());
  const general = runs.filter(({ scenario }) => !scenario.profiles);
  expect(new Set(general.map(({ profile }) => profile)).size).toBe(4);
});

test('the search runs each real scenario once in each of its profiles', () => {
  const all = selectRuns({ cluster: 'real', scenarios: realNames });
  expect(titlesOf(shardedRuns('--full'))).toEqual(titlesOf(all));
});

test.each(['--release', '--full'])('%s has every stage that is defined', (mode) => {
  const script = readFileSync(at('.ci/run'), 'utf8');
  const defined = Array.from(script.matchAll(/^stage_(\S+)\(\)/gm), ([, name = '']) => name);
  expect(run(mode, '--list').trim().split(' ').toSorted()).toEqual(defined.toSorted());
});

test('the gate takes no other seed, and the search takes the one that repeats it', () => {
  const withSeed = (mode: string) =>
    spawnSync(at('.ci/run'), [mode, '--dry-run', 'fuzzing'], {
      env: { ...env, TEST_SEED: '77' },
      encoding: 'utf8',
    });
  expect(withSeed('--release')).toMatchObject({ status: 2, stdout: '' });
  expect(withSeed('--full').stdout).toContain('--seed 77\n');
  expect(run('--release', '--dry-run', 'fuzzing')).toContain('--seed 1\n');
});

/** Runs a stage in a copy of .ci with these lists. Nothing is installed, and nothing needs root. */
function runWithLists(lists: Record<string, string>, ...args: string[]) {
  const top = mkdtempSync(join(tmpdir(), 'ordinal-ci-test-'));
  onTestFinished(() => rmSync(top, { recursive: true }));
  cpSync(at('.ci'), join(top, '.ci'), { recursive: true });
  const tools = 'npm() { :; }; install_for_pods() { :; }';
  for (const [name, text] of Object.entries({ ...lists, 'tools.sh': tools }))
    writeFileSync(join(top, '.ci', name), text);
  const withTools = { ...env, ORDINAL_CI_TOOLS: top };
  return spawnSync(join(top, '.ci/run'), args, { env: withTools, encoding: 'utf8' });
}

test.each([
  ['other', 0],
  ['data', 1],
  ['quorum', 1],
  ['qourum', 1],
])('the gate prints a known failure with the effect %s, and exits with %i', (effect, status) => {
  const list = `# A comment\n\nother | First. | a\n${effect} | Second. | b --c`;
  const result = runWithLists({ 'known-failures': list }, '--release', 'known-failures');
  expect(result.stdout).toContain('First.\n  effect: other\n  repeat: a\n');
  expect(result.stdout).toContain(`Second.\n  effect: ${effect}\n  repeat: b --c\n`);
  expect(result.status).toBe(status);
});

test('a fixed failure that returns is not retried, and a search prints how to repeat it', () => {
  const list = 'It returned. | echo attempt; false\nIt stays fixed. | true\n';
  const { stdout, status } = runWithLists({ 'fixed-failures': list }, '--full', 'fixed-failures');
  const seed = /TEST_SEED=\d+/.exec(stdout)?.[0];
  expect(stdout.match(/^attempt$/gm)).toHaveLength(1);
  expect(stdout).toContain(
    `failed: It returned.\nrepeat: ${seed} .ci/run --full fixed-failures\n\n1 passed, 1 failed\n`,
  );
  expect(status).toBe(1);
});

test('each path in the list of fixed failures still selects a file', () => {
  const paths =
    readFileSync(at('.ci/fixed-failures'), 'utf8').match(/(?<= )(src|test|operators)\/\S+/g) ?? [];
  expect(paths).not.toEqual([]);
  const files = spawnSync('git', ['ls-files'], { cwd: at('.'), encoding: 'utf8' }).stdout;
  expect(paths.filter((path) => !files.includes(path))).toEqual([]);
});
