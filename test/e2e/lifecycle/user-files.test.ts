// What belongs to the user is safe: the kubeconfig, folders that are not ours, and what a plain
// `ordinal up` finds and leaves in a home.
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { missingTools } from '../../../src/cluster/node/runtime/command-runner.ts';
import { kubectlPath, runCommand } from '../support/kubectl.ts';
import {
  describeWithKubectl,
  noMounts,
  ordinal,
  ordinalWords,
  type ReadyLine,
} from '../support/server.ts';

let home: string;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "ordinal's home-"));
});
afterEach(() => rmSync(home, { recursive: true, force: true }));

/** Nothing of the machine's own settings counts. */
const environment = () => ({
  HOME: home,
  XDG_CACHE_HOME: '',
  XDG_DATA_HOME: '',
  KUBECONFIG: '',
  ORDINAL_TAKE_OVER: 'false',
  ORDINAL_NODES: '0',
});
const run = (...args: string[]) => ordinal(args, { env: environment() });
const kubectl = (...args: string[]) =>
  runCommand([kubectlPath ?? 'kubectl', ...args], { env: environment() });
const contexts = async () => {
  const { stdout } = await kubectl('config', 'get-contexts', '-o', 'name');
  return stdout.split('\n').filter((line) => line !== '');
};

describeWithKubectl('a plain `ordinal up`', () => {
  afterEach(async () => {
    for (const name of ['ordinal', 'two']) await run('down', '--wipe', '--name', name);
  });

  test('`up` adds a working kubeconfig context for each cluster, and `down` removes it', async () => {
    expect(await run('up', '--detach')).toMatchObject({ code: 0 });
    expect(await kubectl('get', 'ns', 'default', '-o', 'name')).toMatchObject({
      stdout: 'namespace/default\n',
    });
    const two = await run('up', '--detach', '--name', 'two', '--output', 'json');
    const ready = JSON.parse(two.stdout) as ReadyLine & { context: string };
    expect(ready.context).toBe('two');
    expect(await contexts()).toEqual(['ordinal', 'two']);
    expect((await kubectl('config', 'current-context')).stdout).toBe('ordinal\n');
    const server = ['config', 'view', '--minify', '-o', 'jsonpath={.clusters[0].cluster.server}'];
    expect((await kubectl(...server, '--context', 'two')).stdout).toBe(ready.server);

    const { stdout } = await run('ls', '--output', 'json');
    expect(JSON.parse(stdout)).toEqual([
      expect.objectContaining({ name: 'ordinal', state: 'running' }),
      expect.objectContaining({ name: 'two', state: 'running', server: ready.server }),
    ]);
    expect(await run('down', '--name', 'two')).toMatchObject({ stdout: 'ordinal stopped\n' });
    expect(await contexts()).toEqual(['ordinal']);
    expect((await run('ls')).stdout).toMatch(/^two +stopped/m);
    expect(await run('down', '--wipe')).toMatchObject({ code: 0 });
    expect(existsSync(join(home, '.kube', 'config'))).toBe(false);
  });

  test('a second `up` reports the running cluster and its kubeconfig, and printed commands work when pasted', async () => {
    const first = await run('up', '--detach');
    const again = await run('up');
    expect(again).toMatchObject({ code: 0, stderr: '' });
    expect(again.stdout).toMatch(/^ordinal is already running \(pid \d+\)/);
    for (const { stdout } of [first, again]) {
      const [command = ''] = /export KUBECONFIG=.*/.exec(stdout) ?? [];
      const pasted = `${command}\nkubectl get ns default -o name`;
      expect(await runCommand(['sh', '-c', pasted], { env: environment() })).toMatchObject({
        stdout: 'namespace/default\n',
      });
    }
    expect((await run('kubeconfig')).stdout).toContain('current-context: ordinal\n');
    const refused = await run('up', '--nodes', '2');
    expect(refused).toMatchObject({ code: 1, stdout: '' });
    expect(refused.stderr).toContain('with --nodes 0');
    const [, down = ''] = /stop the cluster first: `(.*)`\) \[/.exec(refused.stderr) ?? [];
    expect(await runCommand(['sh', '-c', down], { env: environment() })).toMatchObject({
      stdout: 'ordinal stopped\n',
    });
  });

  test('up and doctor say that kubectl is missing, and name what works without it', async () => {
    const env = { ...environment(), PATH: join(home, 'empty') };
    for (const words of [['up', '--detach'], ['doctor']]) {
      const { stdout } = await ordinal(words, { env });
      expect(stdout).toMatch(/kubectl was not found.*\n.*ordinal learn/);
      expect(stdout).not.toContain('is configured');
    }
    await run('down');
  });

  test("the user's own kubeconfig entries are preserved, even while kubectl writes the file concurrently", async () => {
    const file = join(home, '.kube', 'config');
    mkdirSync(join(home, '.kube'));
    writeFileSync(file, '# mine\nclusters:\n- {name: prod, cluster: {server: "https://prod"}}\n');
    await kubectl('config', 'set-context', 'prod', '--cluster=prod');
    await kubectl('config', 'use-context', 'prod');
    const users = ['prod'];
    const write = async (prefix: string) => {
      for (let index = 0; index < 15; index++) {
        const name = prefix + index;
        const { code } = await kubectl('config', 'set-context', name, '--cluster=prod');
        if (code === 0) users.push(name); // or it met our lock, and says so
      }
    };
    const up = () => run('up', '--detach', '--kubeconfig', file);
    expect(await Promise.all([up(), write('a')])).toMatchObject([{ code: 0 }, undefined]);
    expect(await Promise.all([run('down'), write('b')])).toMatchObject([{ code: 0 }, undefined]);
    // kubectl reads the file before it takes the lock, so it may have undone either of our edits.
    // The next `up` and `down` must work on whatever it has left.
    const { stdout } = await up();
    expect(stdout).toContain('`kubectl --context ordinal` is configured');
    expect(stdout).toContain(' ui --context ordinal` opens the dashboard');
    expect(await kubectl('--context', 'ordinal', 'get', 'ns')).toMatchObject({ code: 0 });
    await run('down');
    expect(await contexts()).toEqual(users.toSorted());
    expect((await kubectl('config', 'current-context')).stdout).toBe('prod\n');
  });

  test('a kubeconfig that can not be read is left alone, and the server starts', async () => {
    mkdirSync(join(home, '.kube'));
    const file = join(home, '.kube', 'config');
    writeFileSync(file, 'clusters: [');
    const { code, stderr } = await run('up', '--detach');
    expect({ code, stderr }).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(
        /^ordinal: kubectl was not configured: .* not valid YAML/,
      ) as string,
    });
    expect(readFileSync(file, 'utf8')).toBe('clusters: [');
  });
});

test('a folder that Ordinal never used is not touched, whatever it holds', async () => {
  const names = ['store', 'pki', 'nodes', 'runtime', 'volumes'];
  for (const name of names) {
    mkdirSync(join(home, name, 'dev'), { recursive: true });
    writeFileSync(join(home, name, 'mine'), name);
  }
  writeFileSync(join(home, 'kubeconfig'), 'mine');
  for (const command of [['down'], ['down', '--wipe'], ['up', '--nodes=0', '--port=0']]) {
    const { code, stderr } = await ordinal([...command, '--data-dir', home]);
    expect(code).toBe(command.length === 1 ? 0 : 1);
    if (code === 1) expect(stderr).toMatch(/^ordinal: .* is not an Ordinal data directory.*\n$/);
  }
  expect(readdirSync(home).toSorted()).toEqual(['kubeconfig', ...names].toSorted());
  for (const name of names) {
    expect(readdirSync(join(home, name))).toEqual(['dev', 'mine']);
    expect(readFileSync(join(home, name, 'mine'), 'utf8')).toBe(name);
  }
});

test.each(['ORDINAL_DATA_DIR', 'ORDINAL_KUBECONFIG', 'ORDINAL_NAME'])(
  'an empty %s is refused, and does not mean the current folder',
  async (name) => {
    const result = await ordinal(['up', '--nodes=0'], { env: { ...environment(), [name]: '' } });
    expect(result).toMatchObject({ code: 1, stdout: '' });
    expect(result.stderr).toContain(name);
    expect(readdirSync(home)).toEqual([]);
  },
);

test('compiled code is cached between commands, and a damaged cache is recreated', async () => {
  const folder = join(home, '.cache', 'ordinal');
  const version = async () => await run('--version');
  const first = await version();
  const path = join(folder, readdirSync(folder)[0] ?? '');
  const kept = readFileSync(path);
  writeFileSync(path, Buffer.concat([kept.subarray(0, -100_000), Buffer.alloc(100_000)]));
  expect(await version()).toEqual(first);
  expect(readFileSync(path).subarray(-100_000)).not.toEqual(Buffer.alloc(100_000));
});

/** $1 has files of /etc that know user 61234 and the ids lent to it; then his command. */
const AS_LENDER = `set -e
dir=$1; shift
for name in passwd subuid subgid; do mount --bind "$dir/$name" /etc/$name; done
exec setpriv --reuid=61234 --regid=61234 --clear-groups "$@"`;

const canLend = !noMounts && missingTools(['newuidmap', 'newgidmap']).length === 0;
test.skipIf(!canLend && process.env['NOTHING_MISSING'] !== 'true')(
  '--wipe removes files that rootless pods wrote with subordinate user IDs',
  async () => {
    writeFileSync(join(home, 'passwd'), `lender:x:61234:61234::${home}:/bin/sh\n`);
    for (const name of ['subuid', 'subgid'])
      writeFileSync(join(home, name), 'lender:700000:65536\n');
    const data = join(home, 'data');
    mkdirSync(data);
    chownSync(home, 61234, 61234);
    chownSync(data, 61234, 61234);
    const as = ['unshare', '--mount', 'sh', '-c', AS_LENDER, 'sh', home, ...ordinalWords];
    const command = async (...args: string[]) =>
      await runCommand([...as, ...args, '--data-dir', data], { env: environment() });
    expect(await command('up', '--detach', '--port', '0')).toMatchObject({ code: 0 });
    expect(await command('down')).toMatchObject({ code: 0 });
    const written = join(data, 'volumes', 'default');
    mkdirSync(written, { recursive: true, mode: 0o700 });
    chownSync(written, 700_998, 700_998);
    writeFileSync(join(written, 'file'), '');
    expect(await command('down', '--wipe')).toMatchObject({ code: 0 });
    expect(existsSync(data)).toBe(false);
  },
);
