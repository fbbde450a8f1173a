// The subcommands of `ordinal backup`, on backups without volumes.
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { backup, openCluster } from '../../src/index.ts';
import { ordinal } from '../e2e/support/server.ts';
import { useCluster } from './control-plane.ts';

const cluster = useCluster({});
const cwd = mkdtempSync(join(tmpdir(), 'ordinal-commands-'));
const KUBECONFIG = join(cwd, 'kubeconfig');
beforeAll(() => writeFileSync(KUBECONFIG, cluster.kubeconfig));
afterAll(() => rmSync(cwd, { recursive: true }));

const run = (line: string) => ordinal(line.split(' '), { cwd, env: { KUBECONFIG } });
const json = async (line: string): Promise<unknown> =>
  JSON.parse((await run(`${line} -o json`)).stdout);
const take = async (folder: string, set = 'ns/default') =>
  (await backup(openCluster({ kubeconfig: cluster.kubeconfig }), { to: join(cwd, folder), set }))
    .name;

test('prune keeps an intact backup of each application, and a dry run deletes nothing', async () => {
  const other = await take('b', 'ns/kube-public');
  const old = await take('b');
  const good = await take('b');
  const damaged = await take('b');
  const objects = readdirSync(join(cwd, 'b', damaged)).find((name) => name.startsWith('objects'))!;
  appendFileSync(join(cwd, 'b', damaged, objects), 'x');
  const result = { deleted: [old], kept: [other, good, damaged] };
  expect(await json('backup prune b --keep 1 --dry-run')).toMatchObject(result);
  expect((await run('backup prune b')).code).toBe(1);
  expect(await json('backup prune b --keep 1')).toMatchObject(result);
  expect(await json('backup list b')).toMatchObject({
    backups: result.kept.map((name) => ({ name })),
  });
});

test('`backup list` treats `list` as the backup target only if it is an existing folder of backups', async () => {
  expect((await run('backup list')).code).toBe(1);
  await take('list');
  expect(await json('backup list ns/default')).toHaveProperty('name');
  expect(await json('backup list list')).toHaveProperty('backups.length', 2);
});

test('backup with -n but no subject is refused, and both commands that it names work', async () => {
  const { code, stderr } = await run('backup all/ -n default');
  expect([code, existsSync(join(cwd, 'all'))]).toEqual([1, false]);
  const named = [...stderr.matchAll(/`[^`]*?(backup all\/ [^`]+)`/g)].map(([, line]) => line!);
  const printed: string[] = [];
  for (const line of named) printed.push((await run(line)).stdout);
  expect(printed).toEqual([
    expect.stringContaining('-default.namespace.default: '),
    expect.stringContaining('-all: '),
  ]);
});
