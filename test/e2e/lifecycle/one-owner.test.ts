// One server at a time has a data directory, also where processes can't see each other: in PID
// namespaces of their own, as containers are that share a volume.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { descendantPids } from '../../../src/cluster/node/runtime/process-identity.ts';
import { kubectlPath, noKubectl, runCommand } from '../support/kubectl.ts';
import { leftovers } from '../support/leftovers.ts';
import { describeUnless, isRunning, ordinal, ordinalWords } from '../support/server.ts';
import { until } from '../support/until.ts';

const rootless = process.geteuid?.() === 0 ? [] : ['--user', '--map-root-user'];
/** A process space of its own; all in it ends with the first process. */
const CONTAINER = ['unshare', ...rootless, '--pid', '--fork', '--kill-child', '--mount-proc'];
const [unshare, ...probe] = [...CONTAINER, 'true'];
const refusal =
  spawnSync(unshare, probe).status === 0 ? undefined : 'PID namespaces are refused here';

let folder: string;
let data: string;
let containers: ChildProcess[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-owner-'));
  data = join(folder, `${basename(folder)}-data`); // a name by which processes are found
});
afterEach(async () => {
  for (const container of containers) container.kill('SIGKILL');
  containers = [];
  await ordinal(['down', '--wipe', '--data-dir', data]);
  await until('nothing is left', () => leftovers(folder).length === 0, {
    show: () => leftovers(folder).join('\n'),
  });
  rmSync(folder, { recursive: true, force: true });
});

const options = () => ['--data-dir', data, '--port', '0', '--nodes', '0'];
const up = (...more: string[]) => ordinal(['up', '--detach', ...options(), ...more]);

/** A server in a container, with a kubeconfig that outlives it. */
async function startContainer() {
  const [command = '', ...args] = [...CONTAINER, ...ordinalWords, 'up', ...options()];
  const container = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  containers.push(container);
  let output = '';
  for (const stream of [container.stdout, container.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  }
  await until('the container is ready', () => output.includes('is ready'), { show: () => output });
  const kubeconfig = join(folder, `kubeconfig-${container.pid}`);
  copyFileSync(join(data, 'kubeconfig'), kubeconfig);
  const [server = 0] = descendantPids(container.pid ?? 0);
  return { container, server, kubeconfig, output: () => output };
}

const create = (name: string, kubeconfig = join(data, 'kubeconfig')) =>
  runCommand([kubectlPath ?? '', 'create', 'configmap', name], { env: { KUBECONFIG: kubeconfig } });

const inUse = expect.stringMatching(
  /^ordinal: .* is in use by a server on .*--take-over/,
) as string;

describeUnless(noKubectl ?? refusal, 'a data directory that containers share', () => {
  test('a data directory is refused while a server has it, and is free once that is killed', async () => {
    const { container, kubeconfig } = await startContainer();
    expect(await create('kept', kubeconfig)).toMatchObject({ code: 0 });
    expect(await up()).toMatchObject({ code: 1, stderr: inUse });
    const down = await ordinal(['down', '--wipe', '--data-dir', data]);
    expect(down).toMatchObject({ code: 1, stderr: inUse });
    container.kill('SIGKILL');
    await until('it has ended', () => leftovers(folder).length === 0);
    expect(await up()).toMatchObject({ code: 0, stderr: '' });
    expect(await create('kept')).toMatchObject({ code: 1 }); // it is there
  });

  test('--take-over takes the directory from a stopped server, which writes nothing afterwards', async () => {
    const { server, kubeconfig, output } = await startContainer();
    process.kill(server, 'SIGSTOP');
    expect(await up()).toMatchObject({ code: 1, stderr: inUse });
    expect(await up('--take-over')).toMatchObject({ code: 0 });
    expect(await create('new')).toMatchObject({ code: 0 });
    const late = create('late', kubeconfig);
    process.kill(server, 'SIGCONT');
    expect(await late).toMatchObject({ code: 1 });
    await until('the former owner has ended', () => !isRunning(server));
    expect(output()).toContain('this server no longer owns the data directory');
    const env = { KUBECONFIG: join(data, 'kubeconfig') };
    const { stdout } = await runCommand([kubectlPath ?? '', 'get', 'cm', '-o', 'name'], { env });
    expect(stdout).toContain('configmap/new\n');
    expect(stdout).not.toContain('late');
  });
});

test('of two concurrent `up` commands one starts the server, and both succeed', async () => {
  const results = await Promise.all([up('--output', 'json'), up('--output', 'json')]);
  expect(results.map(({ code }) => code)).toEqual([0, 0]);
  const pids = results.map(({ stdout }) => (JSON.parse(stdout) as { pid: number }).pid);
  expect(pids[0]).toBe(pids[1]);
  expect(await ordinal(['down', '--data-dir', data])).toMatchObject({ code: 0 });
  await expect.poll(() => leftovers(folder)).toEqual([]);
  expect(readFileSync(join(data, 'owner.json'), 'utf8').trim()).toBe('{"application":"ordinal"}');
});
