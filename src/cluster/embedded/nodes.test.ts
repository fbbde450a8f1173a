// Nodes that ran once and do not run now.
import { expect, test } from 'vitest';
import { TAINT } from '../../core/api/core/node/taint.ts';
import { findCondition } from '../../core/api/meta/conditions.ts';
import { nodes } from '../../core/api/resources.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { seededRandom } from '../../core/base/random.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createFakeApi } from '../../core/client/testing/fake-api.ts';
import { taintAbsentNodes, markAbsentNodesNotReady } from './nodes.ts';

test('absent Ordinal nodes are marked not ready and tainted, and third-party nodes are left alone', async () => {
  const clock = new ManualClock();
  const api = createFakeApi({ clock, random: seededRandom(1) });
  const client = createClient(api.transport);
  const make = async (name: string, kubeletVersion: string) => {
    const node = { apiVersion: 'v1', kind: 'Node', metadata: { name } };
    const made = await client.resource(nodes).create(node);
    const conditions = [{ type: 'Ready', status: 'True' }];
    const status = { nodeInfo: { kubeletVersion }, conditions };
    await client.resource(nodes).updateStatus({ ...made, status } as typeof made);
  };
  await make('ours-0', 'v1.36.0+ordinal');
  await make('ours-1', 'v1.36.0+ordinal');
  await make('theirs', 'v1.36.0');
  const taintsOf = (name: string) =>
    (api.get(nodes, { name })?.spec?.taints ?? []).map(({ key }) => key);
  const readyOf = (name: string) =>
    findCondition(api.get(nodes, { name })?.status?.conditions, 'Ready')?.status;

  const settlement = { client, clock, started: new Set(['ours-0']) };
  await markAbsentNodesNotReady(settlement);
  expect(['ours-0', 'ours-1', 'theirs'].map(readyOf)).toEqual(['True', 'Unknown', 'True']);
  await taintAbsentNodes(settlement);
  expect(taintsOf('ours-1')).toEqual([TAINT.unreachable, TAINT.outOfService]);
  expect([...taintsOf('ours-0'), ...taintsOf('theirs')]).toEqual([]);

  await markAbsentNodesNotReady({ client, clock, started: new Set(['ours-0', 'ours-1']) });
  expect(taintsOf('ours-1')).not.toContain(TAINT.outOfService);
});
