// Nodes as kubectl shows them: one that falls silent, and what becomes of its pod. The node of
// these tests is an object only, so that it can die without the server.
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { IDLE, pod, shell } from '../support/manifests.ts';
import { describeWithKubectl, describeWithPods, ordinal, TestServer } from '../support/server.ts';

const NODE = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'mute' },
  status: {
    capacity: { cpu: '4', memory: '8Gi', pods: '10' },
    conditions: [{ type: 'Ready', status: 'True', reason: 'KubeletReady' }],
  },
};

const POD = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p' },
  spec: { containers: [{ name: 'c', image: 'none' }] },
};

describeWithKubectl('nodes', () => {
  const server = new TestServer(
    '--nodes=0',
    '--controllers=*,scheduler',
    '--node-monitor-period=200ms',
    '--node-monitor-grace-period=5s',
  );
  beforeAll(() => server.start());
  afterAll(() => server.dispose());

  test('SS-941: a node without heartbeats becomes NotReady and tainted, and its pod becomes unready', async () => {
    await server.apply(POD); // first: the node is soon given up
    await server.apply(NODE);
    await server.kubectl('wait', '--for=condition=PodScheduled', 'pod/p', '--timeout=20s');
    const conditions = [{ type: 'Ready', status: 'True' }];
    const status = JSON.stringify({ status: { phase: 'Running', conditions } });
    await server.kubectl('patch', 'pod', 'p', '--subresource=status', '--type=merge', '-p', status);
    const ready = '{.status.conditions[?(@.type=="Ready")].status}';
    await server.untilField('pod p', ready, { is: 'False' });
    expect(await server.kubectl('get', 'nodes')).toMatch(/^mute +NotReady /m);
    // The only node: whether it died or we are cut off cannot be determined, so nothing is evicted.
    expect(await server.kubectl('describe', 'node', 'mute')).toMatch(
      /^Taints: +node\.kubernetes\.io\/unreachable:NoSchedule$/m,
    );
    expect(await server.kubectl('events', '--for', 'pod/p')).toMatch(/NodeNotReady/);
  });

  test('SS-941: a cordoned node has a taint until it is uncordoned', async () => {
    await server.kubectl('cordon', 'mute');
    const keys = '{.spec.taints[*].key}';
    await server.untilField('node mute', keys, { is: /unschedulable/ });
    await server.kubectl('uncordon', 'mute');
    await server.untilField('node mute', keys, { is: 'node.kubernetes.io/unreachable' });
  });
});

describeWithPods('a node that the next server does not start', () => {
  const server = new TestServer('--detach');
  const up = (nodes: number) =>
    ordinal(['up', '--detach', '--data-dir', server.dataDir, '--port=0', `--nodes=${nodes}`]);
  const onNode = (name: string, nodeName: string) =>
    pod(name, shell(IDLE), {
      nodeName,
      terminationGracePeriodSeconds: 1,
    });
  afterAll(() => server.dispose());

  test.each(['down', 'kill'])(
    'a node that no longer exists is NotReady from the start, after %s',
    async (end) => {
      await up(2);
      await server.start(); // finds the one that runs
      await server.apply(onNode(`of-${end}`, 'ordinal-1'));
      await server.kubectl('wait', '--for=condition=Ready', `pod/of-${end}`, '--timeout=20s');
      if (end === 'down') await server.down();
      else await server.kill();
      expect(await up(1)).toMatchObject({ code: 0 });
      expect(await server.kubectl('get', 'nodes')).toMatch(/^ordinal-1 +NotReady /m);
      const ready = '{.status.conditions[?(@.type=="Ready")].status}';
      expect(await server.field(`pod of-${end}`, ready)).toBe('False');
      for (const name of ['a', 'b', 'c']) await server.apply(onNode(name, ''));
      await server.kubectl('wait', '--for=condition=Ready', 'pod/a', 'pod/b', 'pod/c');
      const nodes = await server.field('pods a b c', '{.items[*].spec.nodeName}');
      expect(new Set(nodes.split(' '))).toEqual(new Set(['ordinal-0']));
      // Its pod has ended, which we know: so it can be deleted.
      await server.kubectl('delete', 'pod', `of-${end}`, 'a', 'b', 'c', '--timeout=50s');
      await server.down();
      await up(2);
      await server.untilField('node ordinal-1', '{.spec.taints}', { is: '' });
      await server.down();
    },
  );
});

test.each(['0s', 'soon', '-1s'])(
  '--node-monitor-period="%s" is refused as an invalid duration',
  async (period) => {
    const directory = join(tmpdir(), 'ordinal-e2e-never');
    const flags = [`--data-dir=${directory}`, `--node-monitor-period=${period}`];
    const result = await ordinal(['up', ...flags]);
    expect(result).toMatchObject({ code: 1 });
    expect(result.stderr).toMatch(/--node-monitor-period.* must be a duration such as 15s/);
  },
);
