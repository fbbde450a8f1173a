// Ctrl-C and `ordinal down`: what they say, whom they wait for, and that nothing sleeps on.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { kubectlPath, runCommand } from '../support/kubectl.ts';
import { leftovers } from '../support/leftovers.ts';
import { IDLE, pod, shell } from '../support/manifests.ts';
import { describeWithPods, ordinal, ordinalWords } from '../support/server.ts';
import { inTerminal } from '../support/terminal.ts';
import { until } from '../support/until.ts';

const CTRL_C = '\x03';

let folder: string;
let data: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-stopping-'));
  data = join(folder, `${basename(folder)}-data`); // a name by which processes are found
});
afterEach(async () => {
  await ordinal(['down', '--wipe', '--now', '--data-dir', data]);
  await until('nothing is left', () => leftovers(folder).length === 0, {
    show: () => leftovers(folder).join('\n'),
  });
  rmSync(folder, { recursive: true, force: true });
});

/** `ordinal up` in a terminal. */
function up(more: string[] = [], env: Record<string, string> = {}) {
  const argv = [...ordinalWords, 'up', '--data-dir', data, '--port', '0', ...more];
  return inTerminal(argv, { rows: 24, cols: 200, env, directory: folder });
}

/** With `env`, the server waits for a byte from a pipe before it runs any of its code. */
function heldStart() {
  const [pipe, script] = [join(folder, 'gate'), join(folder, 'hold.cjs')];
  execFileSync('mkfifo', [pipe]);
  const gate = openSync(pipe, 'r+');
  onTestFinished(() => closeSync(gate));
  const wait = `fs.readSync(fs.openSync(${JSON.stringify(pipe)}), Buffer.alloc(1))`;
  writeFileSync(
    script,
    `const fs = require('node:fs'); if (process.argv[1].includes('inner-server')) ${wait};`,
  );
  return { env: { NODE_OPTIONS: `--require ${script}` }, release: () => writeSync(gate, '.') };
}

/** A pod that does not end by itself. */
async function runStubborn(graceSeconds: number): Promise<void> {
  const container = shell(`trap "" TERM; ${IDLE}`);
  const manifest = pod('stubborn', container, { terminationGracePeriodSeconds: graceSeconds });
  const env = { KUBECONFIG: join(data, 'kubeconfig') };
  const kubectl = (args: string[], stdin = '') =>
    runCommand([kubectlPath ?? '', ...args], { env, stdin });
  await kubectl(['apply', '-f', '-'], JSON.stringify(manifest));
  const ready = await kubectl(['wait', '--for=condition=Ready', 'pod/stubborn', '--timeout=20s']);
  expect(ready).toMatchObject({ code: 0 });
}

describeWithPods('stopping', () => {
  test('Ctrl-C reports which pods it waits for and until when, and leaves no process', async () => {
    const terminal = up();
    await terminal.shows('is ready');
    await runStubborn(2);
    terminal.type(CTRL_C);
    await terminal.shows(
      /waiting for default\/stubborn to terminate, until \d\d:\d\d:\d\d at the latest/,
    );
    expect(await terminal.ended()).toBe(0);
    await expect.poll(() => leftovers(data)).toEqual([]);
  });

  test('the API server answers until the last pod has ended', async () => {
    const terminal = up();
    await terminal.shows('is ready');
    await runStubborn(60);
    terminal.type(CTRL_C);
    await terminal.shows('waiting for default/stubborn');
    const env = { KUBECONFIG: join(data, 'kubeconfig') };
    const words = [kubectlPath ?? '', 'create', 'configmap', 'released'];
    expect(await runCommand(words, { env })).toMatchObject({ code: 0 });
  });

  test('a second Ctrl-C exits at once and names the pods still running, which `down --now` then stops', async () => {
    const terminal = up();
    await terminal.shows('is ready');
    await runStubborn(600);
    terminal.type(CTRL_C);
    await terminal.shows('waiting for default/stubborn');
    // What comes within a moment of the first one is the same, passed on by npm.
    await until('it ends', () => {
      terminal.type(CTRL_C);
      return terminal.following.output().includes('exiting without waiting');
    });
    await terminal.shows(
      /default\/stubborn may keep running\s+hint: to stop them, run\s+.* down --data-dir /,
    );
    expect(await terminal.ended()).toBe(130);
    expect(leftovers(data)).not.toEqual([]);
    const down = await ordinal(['down', '--now', '--data-dir', data]);
    expect(down).toMatchObject({ code: 0, stdout: 'ordinal stopped\n' });
    await expect.poll(() => leftovers(data)).toEqual([]);
  });

  test('pods of a killed server end also when the images of all clusters were removed', async () => {
    const home = { env: { XDG_DATA_HOME: join(folder, 'home') } };
    const place = ['--data-dir', data];
    const start = await ordinal(
      ['up', '--detach', '--port', '0', '--output', 'json', ...place],
      home,
    );
    const { pid } = JSON.parse(start.stdout) as { pid: number };
    await runStubborn(600);
    process.kill(pid, 'SIGKILL');
    rmSync(join(folder, 'home'), { recursive: true });
    expect(await ordinal(['down', '--now', ...place], home)).toMatchObject({ code: 0 });
    await expect.poll(() => leftovers(data)).toEqual([]);
  });

  test('`down` reports which pods it waits for, and `--now` ends a waiting `down`', async () => {
    expect(await ordinal(['up', '--detach', '--data-dir', data, '--port=0'])).toMatchObject({
      code: 0,
    });
    await runStubborn(600);
    const [node, ...words] = [...ordinalWords, 'down', '--data-dir', data];
    const down = spawn(node, words, { stdio: ['ignore', 'ignore', 'pipe'] });
    const ended = once(down, 'close');
    let stderr = '';
    down.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    // It says nothing of a pod that is hurried at once.
    await until('it says what it waits for', () => stderr.includes('\n'));
    expect((await ordinal(['status', '--data-dir', data])).stdout).toContain('stopping');
    expect(await ordinal(['down', '--now', '--data-dir', data])).toMatchObject({ code: 0 });
    expect(await ended).toEqual([0, null]);
    expect(stderr).toMatch(
      /^ordinal: waiting for default\/stubborn to terminate, until .* down --now /,
    );
  });

  test.each([[], ['--detach']])(
    'Ctrl-C during startup leaves nothing behind: up %j',
    async (...more) => {
      const start = heldStart();
      const terminal = up(more, start.env);
      // The cluster's own space is there: from now on there is something to leave behind.
      await until('it starts', () => leftovers(data).some((line) => line.includes('inner-server')));
      terminal.type(CTRL_C);
      // The terminal sends the signal before it echoes the key.
      await terminal.shows('^C');
      start.release();
      expect(await terminal.ended()).toBe(130);
      await expect.poll(() => leftovers(data)).toEqual([]);
      expect(await ordinal(['status', '--data-dir', data])).toMatchObject({ code: 3 });
    },
  );
});
