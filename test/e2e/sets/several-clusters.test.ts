// One OrdinalSet over two real clusters that `ordinal link` has joined.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { askFrom, linkOf, listOf, serviceOf, setOf } from '../network/link-members.ts';
import {
  describeWithKubectl,
  describeWithPods,
  ordinal,
  ordinalWords,
  TestServer,
} from '../support/server.ts';

// Each test starts two servers, or waits for them several times.
vi.setConfig({ testTimeout: 400_000 });

const WAIT = { timeout: 90_000, interval: 200 };
const SET = '-n shop oset/web';
const NAMESPACE = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } };
const SERVICE = serviceOf('nginx', { clusterIP: 'None' });
const CLUSTERS = [
  { context: 'ordinal', ordinals: '0-1' },
  { context: 'two', ordinals: 2 },
];

function dividedSet(more: object = {}, version = '1') {
  const { metadata, spec } = setOf('web', { start: 0, replicas: 3 });
  const labels = { app: 'web', version };
  const template = { ...spec.template, metadata: { labels } };
  const type = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
  const own = { template, clusters: CLUSTERS, minAvailable: 'Majority', ...more };
  return { ...type, metadata, spec: { ...spec, ...own } };
}

async function link(one: TestServer, two: TestServer): Promise<void> {
  const linked = await linkOf(one, 'two', '--other-kubeconfig', two.ready.kubeconfig);
  expect(linked.code, linked.stderr).toBe(0);
  expect(linked.stderr).toMatch(/^creating the link .*\n$/);
}

const podsIn = (server: TestServer, path = '.metadata.name') =>
  server.field('-n shop pods', `{.items[*]${path}}`);

describeWithPods('a set over two clusters', () => {
  const one = new TestServer('--images', 'host');
  const two = new TestServer('--images', 'host');
  const hooks = { join: { command: ['sh', '-c', 'test -n "$NAME"'] } };
  beforeAll(async () => {
    await Promise.all([one, two].map(async (server) => (await server.start()).apply(NAMESPACE)));
    await link(one, two);
  });
  afterAll(() => Promise.all([one.dispose(), two.dispose()]));

  test("OS-708, OS-712: members in both clusters resolve each other's names, and one update reaches them all", async () => {
    await one.apply(listOf(SERVICE, dividedSet({ hooks })));
    await two.untilField(SET, '{.status.members} {.status.readyReplicas}', {
      is: '0-2 3',
      seconds: 90,
    });
    expect([await podsIn(one), await podsIn(two)]).toEqual(['web-0 web-1', 'web-2']);
    await expect.poll(() => askFrom(two, 'web-2', ['web-0.nginx']), WAIT).toEqual(['web-0']);
    await expect.poll(() => askFrom(one, 'web-0', ['web-2.nginx']), WAIT).toEqual(['web-2']);
    await one.apply(dividedSet({ hooks }, '2'));
    await expect.poll(() => podsIn(one, '.metadata.labels.version'), WAIT).toBe('2 2');
    expect(await podsIn(two, '.metadata.labels.version')).toBe('2');
    await two.untilField(SET, '{.status.conditions[0:3].reason}', {
      is: 'Complete AllAnswer Ready',
    });
  });

  test('OS-713: in a copy, `scale` and `rollout` refuse a change', async () => {
    const inCopy = (...words: string[]) =>
      ordinal([...words, ...SET.split(' ')], { env: two.environment });
    for (const words of [
      ['scale', '--replicas', '1'],
      ['rollout', 'pause'],
    ]) {
      const refused = await inCopy(...words);
      expect([refused.code, refused.stderr]).toEqual([
        1,
        expect.stringContaining('is a copy of the set in cluster'),
      ]);
    }
    expect((await inCopy('scale', '--replicas', '3')).code).toBe(0);
  });

  test('OS-704, OS-706: a lost home cluster is fenced with the command from `why`, and rejoins as a copy', async () => {
    await one.down();
    await two.untilField(SET, '{.status.conditions[1].reason}', { is: 'HomeLost', seconds: 60 });
    expect(await podsIn(two)).toBe('web-2');
    const told = await ordinal(['why', 'oset/web', '-n', 'shop'], { env: two.environment });
    const fence = /kubectl (annotate .*)/.exec(told.stdout)?.[1] ?? told.stdout;
    await two.kubectl(...fence.split(' '));
    await two.untilField(SET, '{.status.clusters[1].ready}', { is: '0-2', seconds: 90 });
    await one.start();
    await one.untilField(SET, '{.status.division.home}', { is: 'two', seconds: 90 });
    await expect.poll(() => podsIn(one), WAIT).toBe('');
    await two.kubectl('delete', ...SET.split(' '));
    expect(await one.kubectl('get', 'oset', '-A', '-o', 'name')).toBe('');
  });
});

describeWithKubectl('a set over two clusters with `ordinal controller`', () => {
  const plain = ['--nodes', '0', '--controllers', '*,-ordinalset'];
  const one = new TestServer(...plain);
  const two = new TestServer(...plain);
  afterAll(() => Promise.all([one.dispose(), two.dispose()]));

  /** With the permissions of its ServiceAccount. */
  async function startController(server: TestServer): Promise<void> {
    const token = await server.kubectl(
      'create',
      'token',
      'ordinal-controller',
      '-n',
      'kube-system',
    );
    const config = parse(readFileSync(server.ready.kubeconfig, 'utf8')) as { users: object[] };
    const users = config.users.map((user) => ({ ...user, user: { token: token.trim() } }));
    const path = `${server.environment['HOME']}/controller.json`;
    writeFileSync(path, JSON.stringify({ ...config, users }));
    const [program = '', ...words] = ordinalWords;
    const args = ['controller', '--kinds', 'ordinalset', '--kubeconfig', path];
    const child = spawn(program, [...words, ...args], { stdio: 'ignore' });
    const ended = once(child, 'exit');
    onTestFinished(async () => {
      child.kill();
      await ended;
    });
  }

  test('the controllers can run the set with only the permissions that `install` and `link` grant', async () => {
    const install = ['install', '--image', 'none', '--replicas', '0', '-n', 'kube-system'];
    const { stdout: manifests } = await ordinal(install);
    await Promise.all([one, two].map(async (server) => (await server.start()).apply(manifests)));
    await link(one, two);
    await Promise.all([one, two].map(startController));
    await one.apply(listOf(NAMESPACE, SERVICE, dividedSet()));
    const said = '{.status.conditions[*].message}';
    await one.untilField(SET, said, { is: /two: the namespace does not exist there/, seconds: 90 });
    expect(await podsIn(one)).toBe('');
    await two.apply(NAMESPACE);
    await two.untilField(SET, '{.status.replicas}', { is: '3', seconds: 90 });
    await expect.poll(() => podsIn(two, '.spec.schedulingGates'), WAIT).toBe('');
    const made = await two.kubectl('get', '-n', 'shop', 'pods,svc,pdb', '-o', 'name');
    expect(made).toBe('pod/web-2\nservice/nginx\npoddisruptionbudget.policy/web\n');
    await one.kubectl('delete', ...SET.split(' '));
    await expect.poll(() => podsIn(two), WAIT).toBe('');
  });
});
