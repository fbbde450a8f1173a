// .ci/report-failures, with a stand-in for gh that keeps its issues in a file.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { skipWithout } from '../../src/cluster/node/runtime/needs-tools.fixture.ts';
import { at } from '../support/source-files.ts';

interface Issue {
  number: number;
  title: string;
  state: string;
  label: string;
  texts: string[];
}

/** Like gh, it refuses an unknown option or label, and prints only the fields of `--json`. */
const GH = `#!${process.execPath}
const { readFileSync, writeFileSync } = require('node:fs');
const file = __dirname + '/github.json';
const github = JSON.parse(readFileSync(file));
const texts = ['json', 'label', 'state', 'limit', 'title', 'body', 'color', 'description'];
const options = Object.fromEntries(texts.map((name) => [name, { type: 'string' }]));
const { values, positionals: [noun, verb, name] } = require('node:util').parseArgs({
  allowPositionals: true,
  options: { ...options, force: { type: 'boolean' } },
});
const { title, label, body, state } = values;
const fieldsOf = (object) => Object.fromEntries(values.json.split(',').map((key) => [key, object[key]]));
({
  'run view': () => console.log(JSON.stringify(fieldsOf(github.runs[name]))),
  'label create': () => {
    if (github.labels.includes(name) && !values.force) process.exit(1);
    github.labels.push(name);
  },
  'issue list': () => console.log(JSON.stringify(
    github.issues.filter((one) => one.state === state && one.label === label).map(fieldsOf))),
  'issue create': () => {
    if (!github.labels.includes(label) || title === github.refusedTitle) process.exit(1);
    github.issues.push({ number: github.issues.length + 1, title, state: 'open', label, texts: [body] });
  },
  'issue comment': () => github.issues[name - 1].texts.push(body),
})[noun + ' ' + verb]();
writeFileSync(file, JSON.stringify(github));
`;

function report(conclusions: Record<string, string>, github: object = {}) {
  const bin = mkdtempSync(join(tmpdir(), 'ordinal-gh-'));
  onTestFinished(() => rmSync(bin, { recursive: true }));
  const jobs = Object.entries(conclusions).map(([name, conclusion], index) => ({
    name,
    conclusion,
    url: `https://github.example/job/${index}`,
  }));
  const file = join(bin, 'github.json');
  const runs = { 42: { headSha: 'abc123', jobs } };
  writeFileSync(file, JSON.stringify({ runs, labels: [], issues: [], ...github }));
  writeFileSync(join(bin, 'gh'), GH, { mode: 0o755 });
  const env = { PATH: `${bin}${delimiter}${process.env['PATH']}` };
  const { status } = spawnSync(at('.ci/report-failures'), ['42', '777'], { env });
  return { status, issues: JSON.parse(readFileSync(file, 'utf8')).issues as Issue[] };
}

const titleOf = (job: string) => `The nightly search fails in ${job}`;

beforeEach((context) => skipWithout(context, ['bash', 'jq']));

test('each failed job gets an issue with its log and the commands that repeat it', () => {
  const { status, issues } = report({
    'search / simulations': 'failure',
    'search / helm': 'success',
    'search / scenarios-2': 'cancelled',
    'search / list': 'failure',
    report: '',
  });
  expect(status).toBe(0);
  expect(issues.map(({ title }) => title)).toEqual(
    ['simulations', 'scenarios-2', 'list'].map(titleOf),
  );
  const [simulations, scenarios, noStage] = issues.map(({ texts }) => texts.join());
  expect(simulations).toContain('(https://github.example/job/0)');
  expect(simulations).toContain('git checkout abc123\nTEST_SEED=777 .ci/run --full simulations\n');
  expect(scenarios).toContain('TEST_SEED=777 .ci/run --full scenarios-2\n');
  expect(noStage).toContain('TEST_SEED=777 .ci/run --full\n');
});

test('an open issue of the same stage is updated, but not a closed one or that of another', () => {
  const earlier = [
    ['check-real', 'open'],
    ['check', 'closed'],
    ['helm', 'open'],
  ].map(([job = '', state], index) => ({
    number: index + 1,
    title: titleOf(job),
    state,
    label: 'nightly',
    texts: ['earlier'],
  }));
  const { status, issues } = report(
    { 'search / check': 'failure', 'search / helm': 'timed_out' },
    { issues: earlier, labels: ['nightly'] },
  );
  expect(status).toBe(0);
  expect(issues.map(({ texts }) => texts)).toEqual([
    ['earlier'],
    ['earlier'],
    ['earlier', expect.stringContaining('--full helm\n')],
    [expect.stringContaining('--full check\n')],
  ]);
});

test('a report that is refused fails the job, after the others were made', () => {
  const { status, issues } = report(
    { 'search / helm': 'failure', 'search / flux': 'failure' },
    { refusedTitle: titleOf('helm') },
  );
  expect([status, ...issues.map(({ title }) => title)]).toEqual([1, titleOf('flux')]);
});

test('a run without a failed job is an error, and opens nothing', () => {
  expect(report({ 'search / helm': 'success' })).toEqual({ status: 1, issues: [] });
});
