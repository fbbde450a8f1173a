// Follows docs/guides/several-clusters.md on two real clusters, under a writer: a rollout, the loss
// of the cluster with the minority, its fence, another apply, and its return.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { runCommand } from '../e2e/support/kubectl.ts';
import { Api, outputOf, type Cluster, type PeeredCluster } from './cluster.ts';
import { hardening } from './profiles.ts';
import type { Scenario, Stage } from './scenario.ts';
import { isRunning, TestNamespace } from './test-namespace.ts';
import { withMemory } from './test-set.ts';

const IMAGE = 'localhost/etcd:1';
const EXAMPLE = readFileSync(
  new URL('../../examples/divided-etcd.yaml', import.meta.url),
  'utf8',
).replace(/image: \S+/, `image: ${IMAGE}`);
const UPDATED = EXAMPLE.replace(/^( +)env:\n/m, "$&$1  - { name: RELEASE, value: '2' }\n");

/** It prints the number of each key whose write was acknowledged. */
const WRITER = `n=0
while :; do
  n=$((n + 1))
  etcdctl --endpoints etcd-$((n % 3)).etcd:2379 --command-timeout 1s put key-$n $n >/dev/null 2>&1 && echo $n
  sleep 0.3
done`;

function writerPod({ profile }: TestNamespace) {
  const { pod, container } = hardening(profile);
  const main = { name: 'main', image: IMAGE, command: ['sh', '-c', WRITER], ...container };
  const containers = [{ ...main, ...withMemory('128Mi') }];
  const spec = { ...pod, containers, terminationGracePeriodSeconds: 0 };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'writer' }, spec };
}

/** One kubeconfig with the contexts `a` and `b`, as the guide has it. */
function bothContexts(directory: string, clusters: Record<'a' | 'b', Cluster>): Api {
  const each = (list: 'users' | 'clusters') =>
    Object.entries(clusters).map(([name, { api }]) => ({
      ...JSON.parse(readFileSync(api.kubeconfig, 'utf8'))[list][0],
      name,
    }));
  const contexts = ['a', 'b'].map((name) => ({ name, context: { cluster: name, user: name } }));
  const type = { apiVersion: 'v1', kind: 'Config', 'current-context': 'a' };
  const path = join(directory, 'kubeconfig');
  writeFileSync(
    path,
    JSON.stringify({ ...type, users: each('users'), clusters: each('clusters'), contexts }),
  );
  return new Api(path);
}

/** The members that run, by this machine's processes and not by what either API server knows. */
function runningMembers(): string[] {
  const memberOf = (pid: string) => {
    try {
      const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      return command[0] === 'etcd' && command[2]?.startsWith('etcd-') ? command[2] : [];
    } catch {
      return []; // The process has ended.
    }
  };
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap(memberOf)
    .toSorted();
}

function watchForTwins() {
  const twins: string[] = [];
  const timer = setInterval(() => {
    const twin = runningMembers().find((name, at, all) => all.indexOf(name) < at);
    if (twin) twins.push(`${twin} at ${new Date().toISOString()}`);
  }, 200);
  return { twins, stop: () => clearInterval(timer) };
}

/** Each member has acknowledged a write under its name, and has all earlier ones itself. */
async function expectWhole(a: TestNamespace, ofLast: TestNamespace) {
  const acknowledged = async () => (await a.kubectl('logs', 'writer')).match(/^\d+$/gm) ?? [];
  await a.until('etcd-2 runs', () => isRunning(ofLast.pod('etcd-2')));
  await a.ordinal('rollout', 'status', 'oset/etcd', '--timeout=5m');
  const { length } = await acknowledged();
  const keys = await a.until('each member takes writes', async () => {
    const all = await acknowledged();
    return new Set(all.slice(length).map((key) => Number(key) % 3)).size === 3 && all;
  });
  for (const [ordinal, place] of [a, a, ofLast].entries()) {
    const stored = await place.shell(
      `etcd-${ordinal}`,
      'etcdctl get --prefix key- --print-value-only',
      'etcd',
    );
    expect(stored.split('\n')).toEqual(expect.arrayContaining(keys));
  }
  return keys.length;
}

async function story({ namespace: a }: Stage, b: TestNamespace, user: Api) {
  const second = b.cluster as PeeredCluster;
  const why = () => user.ordinal(['why', 'oset/etcd', '-n', a.name]);
  const followAdvice = async (pattern: RegExp) => {
    const line = await a.until(
      `why advises ${pattern}`,
      async () => pattern.exec(await why())?.[0],
    );
    const argv = ['sh', '-c', line];
    outputOf(argv, await runCommand(argv, { env: { KUBECONFIG: user.kubeconfig } }));
  };
  const address = () =>
    a.shell('etcd-0', 'curl -sv -m 1 etcd-2.etcd:2379/version 2>&1 || true', 'etcd');

  await a.apply(EXAMPLE);
  await a.apply([writerPod(a)]);
  await expectWhole(a, b);
  await a.apply(UPDATED);
  await b.until('the rollout reaches b', () => b.stops.length > 0);
  await expectWhole(a, b);
  expect(a.stops.map(({ pod }) => pod)).toEqual(['etcd-1', 'etcd-0']);

  await second.script('stop-apiserver');
  await a.until('b counts as lost', async () => (await why()).includes('b is unreachable'));
  expect(await address()).toContain('etcdserver');

  await second.script('power-off', 'node-1');
  await a.until('etcd-2 has ended', () => runningMembers().join() === 'etcd-0,etcd-1');
  await followAdvice(/kubectl annotate .*fenced=b.*/);
  await expectWhole(a, a);
  expect(await a.kubectl('get', 'endpointslices', '-o=jsonpath={..addresses}')).not.toContain(
    '10.245.',
  );

  await second.script('start-apiserver');
  const oldPod = () =>
    b.kubectl('get', 'pod', 'etcd-2', '-o=jsonpath={..deletionTimestamp}').catch(() => '');
  await a.until('the old pod is terminating', async () => (await oldPod()) !== '');
  await second.script('start-kubelet', 'node-1');
  await b.until('the old pod is gone', () => !b.pod('etcd-2'));
  const failedOver = a.pod('etcd-2')?.metadata.uid;
  await a.apply(UPDATED);
  await expectWhole(a, a);
  expect(a.pod('etcd-2')?.metadata.uid).toBe(failedOver);

  await followAdvice(/kubectl delete pvc data-etcd-2 .*--context b/);
  await followAdvice(/kubectl annotate .*fenced-/);
  const count = await expectWhole(a, b);
  process.stderr.write(`divided-etcd: none of ${count} acknowledged writes is lost\n`);

  await b.apply(EXAMPLE);
  const elsewhere = await user.tryOrdinal([
    'rollout',
    'status',
    'oset/etcd',
    '-n',
    a.name,
    '--context=b',
  ]);
  expect(`${elsewhere.code} ${elsewhere.stdout}${elsewhere.stderr}`).toMatch(
    /^1 .*home cluster a/s,
  );
  await a.kubectl('delete', 'oset', 'etcd', '--timeout=120s');
}

export const dividedEtcdScenario: Scenario = {
  name: 'divided-etcd',
  profiles: ['hardened'],
  runsAlone: true,
  needsRealCluster: true,
  images: ['etcd'],
  async run(stage) {
    const { cluster, namespace, directory } = stage;
    const second = await cluster.startPeered!();
    const there = new TestNamespace(second, namespace.name, namespace);
    const user = bothContexts(directory, { a: cluster, b: second });
    const processes = watchForTwins();
    try {
      await Promise.all([second.loadImages(['etcd']), second.installController!()]);
      await there.create();
      const [own, other] = second.servers;
      await user.ordinal([
        'link',
        'b',
        '--server',
        other,
        '--own-server',
        own,
        '--namespaces',
        namespace.name,
      ]);
      await story(stage, there, user);
      expect(processes.twins).toEqual([]);
    } catch (error) {
      process.stderr.write(`${await there.describe()}\n`);
      throw error;
    } finally {
      processes.stop();
      await there.delete().catch(() => {});
      await user.tryOrdinal(['link', 'b', '--remove']);
      await second.stop();
    }
  },
};
