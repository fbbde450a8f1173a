// However a run of Vitest ends, it leaves nothing on the machine, and takes nothing else with it.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { leftovers } from '../e2e/support/leftovers.ts';
import { WEB_SCRIPT, webSet } from '../e2e/support/manifests.ts';
import {
  describeWithPods,
  isRootless,
  isRunning,
  noMounts,
  TestServer,
} from '../e2e/support/server.ts';
import { until } from '../e2e/support/until.ts';
import { at, root } from '../support/source-files.ts';

type Started = Record<'folder' | 'beside' | 'dataDir', string>;

/** Starts Vitest in a process group of its own, as a shell does, and waits for its pod. */
async function startRun(env: Record<string, string>) {
  const vitest = [process.execPath, at('node_modules/vitest/vitest.mjs'), 'run'];
  // Other tests would otherwise get the run's mount into the namespaces that they create.
  const [command = '', ...args] = noMounts ? vitest : ['unshare', '--mount', ...vitest];
  const runner = spawn(command, [...args, '--config', 'test/ci/interrupted/vitest.config.ts'], {
    cwd: root,
    detached: true,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  onTestFinished(() => void runner.kill('SIGKILL'));
  // The watcher holds the runner's standard error until it has finished.
  const closed = once(runner, 'close');
  let output = '';
  for (const stream of [runner.stdout, runner.stderr])
    stream.on('data', (text) => (output += text));
  const line = await until('the pod runs', () => /^started (.*)\n/m.exec(output)?.[1], {
    seconds: 90,
    show: () => output,
  });
  return { ...(JSON.parse(line) as Started), pid: Number(runner.pid), closed };
}

function loopDevicesIn(folder: string): string[] {
  if (isRootless || !existsSync('/dev/loop-control')) return [];
  const lines = execFileSync('losetup', ['--list'], { encoding: 'utf8' }).split('\n');
  return lines.filter((line) => line.includes(basename(folder)));
}

/** The command lines of the living processes of a process group. */
function processesIn(group: number): string[] {
  const read = (pid: string, file: string) => {
    try {
      return readFileSync(`/proc/${pid}/${file}`, 'utf8');
    } catch {
      return '';
    }
  };
  return readdirSync('/proc')
    .filter((pid) => read(pid, 'stat').split(') ')[1]?.split(' ')[2] === String(group))
    .map((pid) => read(pid, 'cmdline'))
    .filter((line) => line !== '');
}

type Run = Awaited<ReturnType<typeof startRun>>;

const ENDINGS: Record<string, (run: Run) => unknown> = {
  'Ctrl-C': ({ pid }) => process.kill(-pid, 'SIGINT'),
  'SIGKILL of the runner alone': ({ pid }) => process.kill(pid, 'SIGKILL'),
  'SIGKILL of its process group': ({ pid }) => process.kill(-pid, 'SIGKILL'),
  'the end of a test that forgets its cluster': ({ folder }) =>
    writeFileSync(join(folder, 'finish'), ''),
};

describeWithPods('a test run with a detached cluster, a pod and a volume', () => {
  const neighbour = new TestServer('--detach', '--images', 'host');
  beforeAll(async () => {
    await neighbour.start();
    await neighbour.apply(webSet(1, WEB_SCRIPT));
    await neighbour.kubectl('rollout', 'status', 'sts/web');
  });
  afterAll(() => neighbour.dispose());

  test.each(Object.entries(ENDINGS))('leaves nothing after %s', async (_, end) => {
    const temporary = mkdtempSync(join(tmpdir(), 't-'));
    const foreign = mkdtempSync(join(tmpdir(), 'foreign-'));
    writeFileSync(join(foreign, 'file'), '');
    const run = await startRun({ TMPDIR: temporary, FOREIGN_FOLDER: foreign });
    const log = join(run.dataDir, 'server.log');
    const reader = spawn('tail', ['-f', log], { env: { ...process.env, HOME: foreign } });
    onTestFinished(() => void reader.kill());
    expect(leftovers(run.dataDir).join('\n')).toContain('sleep 3600');
    expect(loopDevicesIn(run.folder)).toHaveLength(loopDevicesIn(neighbour.dataDir).length);

    end(run);
    await run.closed;

    const left = () => [...leftovers(run.folder), ...processesIn(run.pid)];
    await expect.poll(left).toEqual([`${reader.pid} tail -f ${log}`]);
    expect(loopDevicesIn(run.folder)).toEqual([]);
    // Node.js keeps one cache there for all programs.
    expect(readdirSync(temporary).filter((name) => name !== 'node-compile-cache')).toEqual([]);
    expect(existsSync(run.beside)).toBe(false);

    expect(readdirSync(foreign)).toEqual(['file']);
    expect(isRunning(neighbour.ready.pid)).toBe(true);
    const written = await neighbour.kubectl(
      'exec',
      'web-0',
      '--',
      'cat',
      '/usr/share/nginx/html/log',
    );
    expect(written).toBe('web-0 started\n');
  });
});
