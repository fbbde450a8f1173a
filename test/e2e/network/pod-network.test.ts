// A cluster whose pods have another network than the usual one, where other features meet that.
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { missingTools } from '../../../src/cluster/node/runtime/command-runner.ts';
import { describeWithPods, ordinal, TestServer } from '../support/server.ts';
import { askFrom, listOf, runIn, serviceOf, setOf, startMember } from './link-members.ts';

const WAIT = { timeout: 60_000, interval: 100 };

describeWithPods('--pod-network', () => {
  const server = new TestServer('--images', 'host', '--nodes', '2');
  const ask = (...targets: string[]) => askFrom(server, 'web-0', targets);
  const addressOf = (pod: string) => server.field(`-n shop pod/${pod}`, '{.status.podIP}');
  const startOnSecondNode = async (name: string, more: object) => {
    const set = setOf(name, { start: 0, replicas: 1 });
    Object.assign(set.spec.template.spec, { nodeName: 'ordinal-1', ...more });
    await server.apply(listOf(set, serviceOf(name, { selector: { app: name } })));
    await server.untilField(`-n shop sts/${name}`, '{.status.readyReplicas}', { is: '1' });
  };

  beforeAll(async () => {
    await startMember(await server.start('--pod-network', '10.250.0.0/16'), 0);
    await Promise.all([
      startOnSecondNode('front', {}),
      startOnSecondNode('agent', { hostNetwork: true }),
    ]);
  });
  afterAll(() => server.dispose());

  test('pods reach Services, nodes and the machine, and have IPv6 on their loopback only', async () => {
    const machine = createServer((socket) => socket.end('machine')).listen(0, '127.0.0.1');
    onTestFinished(() => void machine.close());
    await once(machine, 'listening');
    const host = `host.ordinal.internal:${(machine.address() as AddressInfo).port}`;
    expect(await addressOf('front-0')).toMatch(/^10\.250\.1\./);
    expect(await addressOf('agent-0')).toBe('10.250.1.1');
    const answers = () => ask('front', '10.250.1.1', host);
    await expect.poll(answers, WAIT).toEqual(['front-0', 'agent-0', 'machine']);
    const families = `console.log(os.networkInterfaces().eth0.map(({ family }) => family).join())`;
    expect(await runIn(server, 'web-0', families)).toBe('IPv4\n');
  });

  test.skipIf(missingTools(['nft']).length > 0)(
    'NetworkPolicies are enforced, except for traffic from nodes',
    async () => {
      await server.apply({
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'closed', namespace: 'shop' },
        spec: { podSelector: { matchLabels: { app: 'front' } } },
      });
      await expect.poll(() => ask('front:80:1'), WAIT).toEqual(['silence']);
      expect(await askFrom(server, 'agent-0', [await addressOf('front-0')])).toEqual(['front-0']);
    },
  );

  test('pods keep their addresses after the server is killed, and the next server must use the same network', async () => {
    const before = await addressOf('web-0');
    await server.kill();
    const other = ['--detach', '--data-dir', server.dataDir, '--pod-network', '10.251.0.0/16'];
    expect((await ordinal(['up', ...other])).stderr).toContain(
      'are still running in the pod network 10.250.0.0/16',
    );
    await server.start();
    expect(await addressOf('web-0')).toBe(before);
    await expect.poll(() => ask('agent'), WAIT).toEqual(['agent-0']);
  });
});
