// A cluster without nodes on macOS and Windows: for real there, and simulated on Linux.
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { openCluster } from '../../../src/cluster/host/connection/open-cluster.ts';
import { configMaps } from '../../../src/core/api/resources.ts';
import { runCommand } from '../support/kubectl.ts';
import { until } from '../support/until.ts';

const program = fileURLToPath(new URL('../../../bin/ordinal.js', import.meta.url));
const player = new URL('../support/play-macos.mjs', import.meta.url).href;
const played = process.platform === 'linux' ? { NODE_OPTIONS: `--import ${player}` } : {};

let home: string;
let data: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'ordinal-systems-'));
  data = join(home, 'my data');
});

afterEach(async () => {
  const { code, stderr } = await ordinal('down', '--wipe', '--data-dir', data);
  expect(code, stderr).toBe(0);
  expect(existsSync(data)).toBe(false);
  rmSync(home, { recursive: true });
});

/** On a machine without a container engine. */
function ordinal(...args: readonly string[]) {
  const env = { ...played, PATH: home, XDG_DATA_HOME: home };
  return runCommand([process.execPath, program, ...args], { env });
}

async function up(dataDir = data): Promise<{ pid: number; alreadyRunning?: true }> {
  const words = ['--nodes', '0', '--detach', '--port', '0', '--output', 'json'];
  const { code, stdout, stderr } = await ordinal('up', '--data-dir', dataDir, ...words);
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout) as { pid: number };
}

const statusCode = async () => (await ordinal('status', '--data-dir', data)).code;
const maps = () =>
  openCluster({ kubeconfig: join(data, 'kubeconfig') }).client.resource(configMaps);

test("acknowledged writes survive a crash, even if another process now has the server's pid", async () => {
  const { pid } = await up();
  const metadata = { namespace: 'default', name: 'kept' };
  await maps().create({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
  process.kill(pid, 'SIGKILL');
  await until('it is known to be gone', async () => (await statusCode()) === 3);
  for (const name of ['server.json', 'owner.json', 'store/lock.1']) {
    const text = readFileSync(join(data, name), 'utf8');
    const other = text.replaceAll(new RegExp(`("pid": ?)${pid}`, 'g'), `$1${process.pid}`);
    expect(other).not.toBe(text);
    writeFileSync(join(data, name), other);
  }
  expect(await statusCode()).toBe(3);
  await up();
  expect(await maps().get(metadata)).toMatchObject({ metadata });
});

test('of several concurrent `up` commands one starts the server, and `down` stops it cleanly', async () => {
  const all = await Promise.all([up(), up(), up()]);
  expect(new Set(all.map(({ pid }) => pid)).size).toBe(1);
  expect(all.filter(({ alreadyRunning }) => !alreadyRunning)).toHaveLength(1);
  const backup = await ordinal(
    'backup',
    join(home, 'all.tar'),
    '--kubeconfig',
    join(data, 'kubeconfig'),
  );
  expect(backup.code, backup.stderr).toBe(0);
  expect((await ordinal('down', '--data-dir', data)).stdout).toBe('ordinal stopped\n');
  // Only a server that was not killed gives its store back.
  expect(readFileSync(join(data, 'store/lock.1'), 'utf8')).toBe('');
});

test('without a container engine, up says what to install in one line, and creates nothing', async () => {
  const { code, stderr } = await ordinal('up', '--data-dir', data);
  expect(stderr).toMatch(
    /^ordinal: pods need a container engine.*(brew|winget) install.*--nodes 0.*\n$/,
  );
  expect([code, existsSync(data)]).toEqual([1, false]);
  expect((await ordinal('doctor')).stdout).toMatch(/no {3}pods[^]*(brew|winget) install/);
});

test('`down` of a copy leaves the original running', async () => {
  await up();
  const copy = join(home, 'copy');
  cpSync(data, copy, { recursive: true, filter: (path) => !path.includes('log.spare') });
  expect((await ordinal('down', '--wipe', '--data-dir', copy)).code).toBe(0);
  expect(await statusCode()).toBe(0);
});
