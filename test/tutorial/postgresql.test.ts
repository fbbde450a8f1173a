// The PostgreSQL tutorial, pasted into one shell. It needs root, Debian's PostgreSQL and npm's
// registry. The image is a stand-in with the official name, so that nothing is pulled.
import {
  existsSync,
  readdirSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runCommand } from '../e2e/support/kubectl.ts';
import { ordinal } from '../e2e/support/server.ts';
import {
  commandsOfPage,
  expectShownOutput,
  type PageCommand,
} from '../e2e/support/shown-output.ts';
import { outputOf } from '../scenarios/cluster.ts';
import { at } from '../support/source-files.ts';

const IMAGE_TIMEOUT_MS = 240_000;
const PAGE_TIMEOUT_MS = 840_000;
const CLUSTER_ID = /\b[0-9a-f]{8}$/gm;

const sql = (query: string) => `ordinal exec db-0 -- psql -U postgres -Atc "${query}"`;
const ROWS = sql('SELECT item FROM orders ORDER BY item');

/** What the test itself asks at the end of a section, and the answers. */
const QUESTIONS: Record<string, [command: string, answer: string][]> = {
  'Connect your own program': [
    [ROWS, 'apples\nbread'],
    [
      'PGPASSWORD=wrong ordinal run -- node orders.mjs 2>&1 | grep -o -m1 "password auth.* failed"',
      'password authentication failed',
    ],
  ],
  'Expand the volume': [
    ['ordinal exec db-0 -- df -BG --output=size /var/lib/postgresql/data | tail -1', '2G'],
    [ROWS, 'apples\nbread'],
  ],
  'Drop a table': [[sql("SELECT to_regclass('orders') IS NULL"), 't']],
  'Restore it': [[ROWS, 'apples\nbread']],
  'Stop and start it': [[ROWS, 'apples\nbread']],
};

const home = mkdtempSync(join(tmpdir(), 'ordinal-tutorial-'));
const bin = join(home, 'bin');
const folder = join(home, 'shop');
const env = {
  HOME: home,
  XDG_DATA_HOME: join(home, '.local/share'),
  KUBECONFIG: join(home, 'config'),
  PATH: bin,
  // Nobody listens on this port, so no image can be pulled.
  HTTPS_PROXY: 'http://127.0.0.1:1',
  NO_PROXY: '127.0.0.1,localhost',
  // Only npm gets these back.
  USERS_HOME: homedir(),
  USERS_PROXY: process.env['HTTPS_PROXY'] ?? '',
};

/** Ordinal's messages depend on whether kubectl is on the PATH. */
function programsWithoutKubectl(): Map<string, string> {
  const programs = new Map<string, string>();
  const directories = (process.env['PATH'] ?? '')
    .split(delimiter)
    .filter((part) => existsSync(part));
  for (const directory of directories.toReversed())
    for (const name of readdirSync(directory)) programs.set(name, resolve(directory, name));
  programs.delete('kubectl');
  return programs.set('ordinal', at('bin/ordinal.js'));
}

beforeAll(async () => {
  for (const directory of [bin, folder]) mkdirSync(directory);
  for (const [name, path] of programsWithoutKubectl()) symlinkSync(path, join(bin, name));
  const build = [at('test/real/images.sh'), 'postgres'];
  const archive = outputOf(build, await runCommand(build, { timeoutMs: IMAGE_TIMEOUT_MS })).trim();
  const load = ['image', 'load', archive];
  outputOf(load, await ordinal(load, { env, timeoutMs: IMAGE_TIMEOUT_MS }));
});

afterAll(async () => {
  await ordinal(['down', '--now', '--wipe'], { env });
  await ordinal(['image', 'prune', '--all'], { env });
  rmSync(home, { recursive: true, force: true });
});

function withQuestions(commands: PageCommand[]): PageCommand[] {
  return commands.flatMap((pageCommand, index) => {
    const { section } = pageCommand;
    const questions = commands[index + 1]?.section === section ? [] : (QUESTIONS[section] ?? []);
    return [pageCommand, ...questions.map(([command, shown]) => ({ section, command, shown }))];
  });
}

/** It stops at the first command whose exit code is wrong. Only one with a shown error may fail. */
function scriptOf(steps: PageCommand[]): string {
  const lines = steps.map(({ command, shown }, index) => {
    const code = shown?.startsWith('error:') ? 1 : 0;
    const file = `"$HOME/output-${index}"`;
    return `{\n${command}\n} >${file} 2>&1\n[ $? = ${code} ] || { cat ${file}; exit 1; }`;
  });
  const npm = 'npm() { HOME=$USERS_HOME HTTPS_PROXY=$USERS_PROXY command npm "$@"; }';
  return [npm, ...lines].join('\n');
}

test('the commands print what the page shows, and the database has the rows', async () => {
  const commands = commandsOfPage('docs/tutorial-postgresql.md');
  expect(commands.map(({ section }) => section)).toEqual(
    expect.arrayContaining(Object.keys(QUESTIONS)),
  );
  const steps = withQuestions(commands);
  const shell = ['bash', '-c', scriptOf(steps)];
  const { code, stdout, stderr } = await runCommand(shell, {
    env,
    cwd: folder,
    timeoutMs: PAGE_TIMEOUT_MS,
  });
  expect(code, stdout + stderr).toBe(0);
  for (const [index, step] of steps.entries()) {
    const printed = readFileSync(join(home, `output-${index}`), 'utf8');
    expectShownOutput(step, printed.replaceAll(home, '/home/you'), [CLUSTER_ID]);
  }
});
