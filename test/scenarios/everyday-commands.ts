// The commands that stand in for kubectl, with a real kubelet and behind a load balancer.
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { follow, runCommand } from '../e2e/support/kubectl.ts';
import { ordinalWords } from '../e2e/support/server.ts';
import { until } from '../e2e/support/until.ts';
import type { Scenario, Stage } from './scenario.ts';

const IDLE_MS = 60_000;
const QUIET_MS = 5 * 60_000;

/** Passes connections on to the API server, and closes those that are idle. */
async function startBalancer({ cluster, directory }: Stage) {
  const { server } = cluster.api.connection;
  const { hostname, port } = new URL(server);
  const balancer = { cuts: 0, kubeconfig: join(directory, 'balanced'), close: () => {} };
  const listener = createServer((client) => {
    const onward = connect(Number(port), hostname);
    for (const end of [client, onward])
      end
        .on('error', () => {})
        .on('close', () => [client, onward].map((socket) => socket.destroy()));
    client.pipe(onward).pipe(client);
    client.setTimeout(IDLE_MS, () => {
      balancer.cuts++;
      client.destroy();
    });
  });
  await new Promise<void>((resolve) => void listener.listen(0, '127.0.0.1', resolve));
  const address = `https://127.0.0.1:${(listener.address() as AddressInfo).port}`;
  const text = readFileSync(cluster.api.kubeconfig, 'utf8');
  writeFileSync(balancer.kubeconfig, text.replaceAll(server, address));
  balancer.close = () => void listener.close();
  return balancer;
}

export const everydayScenarios: readonly Scenario[] = [
  {
    name: 'quiet-streams',
    profiles: ['hardened'],
    needsRealCluster: true,
    timeoutMs: 2 * QUIET_MS,
    async run(stage) {
      const { db, namespace } = stage;
      await db.start(1);
      const say = (text: string) => namespace.shell('db-0', `echo ${text} >/proc/1/fd/1`);
      await say('first');
      const balancer = await startBalancer(stage);
      const start = (...args: string[]) =>
        follow([...ordinalWords, '-n', namespace.name, ...args], {
          KUBECONFIG: balancer.kubeconfig,
        });
      const streams = [
        start('logs', '-f', 'db-0', '-c', 'main', '--tail=1'),
        start('exec', '-i', 'db-0', '-c', 'main', '--', 'cat'),
        start('get', 'pods', '-w'),
        start('get', 'pod/db-0', '-w', '-o', 'name'),
      ] as const;
      const [log, exec, table, single] = streams;
      const show = () => streams.map((stream) => stream.output()).join('\n---\n');
      try {
        // The silence is the subject of this test.
        await sleep(QUIET_MS);
        expect(balancer.cuts, show()).toBeGreaterThanOrEqual(4);
        await say('second');
        exec.child.stdin?.write('typed\n');
        await namespace.kubectl('label', 'pod/db-0', 'seen=yes');
        const counts = () => streams.map((stream) => stream.output().split('\n').length - 1);
        const hasAll = () => [2, 1, 3, 2].every((lines, at) => counts()[at]! >= lines);
        await until('each command has printed the news', hasAll, { seconds: 60, show });
        expect([log.output(), exec.output(), single.output()]).toEqual([
          'first\nsecond\n',
          'typed\n',
          'pod/db-0\npod/db-0\n',
        ]);
        expect(table.output()).toMatch(/^NAME .*\ndb-0 .*\ndb-0 .*\n$/);
      } finally {
        await Promise.all(streams.map((stream) => stream.stop()));
        balancer.close();
      }
    },
  },
  {
    name: 'exec-failures',
    profiles: ['hardened'],
    needsRealCluster: true,
    async run({ db, namespace, cluster }) {
      await db.start(1);
      const exec = (stdin: string, ...args: string[]) =>
        runCommand([...ordinalWords, 'exec', '-i', '-n', namespace.name, ...args], {
          stdin,
          env: cluster.api.variablesFor([]),
          timeoutMs: 120_000,
        });
      const early = await exec('x'.repeat(60_000), 'db-0', '--', 'sh', '-c', 'echo no >&2; exit 4');
      expect(`${early.code} ${early.stderr}`).toBe('4 no\n');

      const waiting = { name: 'main', image: 'localhost/absent', imagePullPolicy: 'Never' };
      const { spec } = namespace.pod('db-0')!;
      const { securityContext, resources } = spec!.containers[0]!;
      const containers = [{ ...waiting, securityContext, resources }];
      const own = { containers, securityContext: spec?.securityContext };
      const metadata = { name: 'waiting' };
      await namespace.apply([{ apiVersion: 'v1', kind: 'Pod', metadata, spec: own }]);
      await namespace.until('its container waits', () => {
        const [status] = namespace.pod('waiting')?.status?.containerStatuses ?? [];
        return status?.state?.waiting?.reason === 'ErrImageNeverPull';
      });
      expect((await exec('', 'waiting', '--', 'true')).stderr).toContain('container not found');
    },
  },
];
