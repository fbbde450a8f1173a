import { expect, test } from 'vitest';
import type { Node } from '../api/generated/types.ts';
import { statusError } from '../api/meta/status-error.ts';
import { ManualClock } from '../base/manual-clock.ts';
import { createClient } from '../client/create-client.ts';
import { OUTAGE_MS_MAX } from '../client/outage.ts';
import type { Transport, TransportRequest } from '../client/transport.ts';
import { NodeWait } from './node-wait.ts';

const PATIENCE_MS = 6000;

const node = (name: string, { ready = 'True', spec = {}, labels = {} } = {}): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels },
  spec,
  status: { conditions: [{ type: 'Ready', status: ready }] },
});

const FIXED = [node('a')];
const TAINTED = [node('a', { spec: { taints: [{ key: 'system', effect: 'NoSchedule' }] } })];
const ONE_DOWN = [node('a'), node('b', { ready: 'False' })];

interface Cluster {
  /** Absent if they may not be listed. */
  readonly nodes?: readonly Node[];
  /** The end of the one other path that exists. */
  readonly serves?: string;
}

/** After how long the wait is given up. */
async function limitOf({ nodes, serves }: Cluster, pinnedTo?: string): Promise<number> {
  const request = async ({ path }: TransportRequest) => {
    if (serves && path.endsWith(serves)) return { metadata: {} };
    if (!path.endsWith('/nodes')) throw statusError('NotFound', path);
    if (!nodes) throw statusError('Forbidden', path);
    return { metadata: {}, items: nodes };
  };
  const clock = new ManualClock();
  const wait = new NodeWait(createClient({ request } as unknown as Transport), PATIENCE_MS, clock);
  let nowMs = 0;
  for (const atMs of [0, PATIENCE_MS, OUTAGE_MS_MAX, 100 * OUTAGE_MS_MAX]) {
    clock.advance(atMs - nowMs);
    nowMs = atMs;
    if ((await wait.judge({ reason: 'Insufficient cpu', node: pinnedTo })).isHopeless) return atMs;
  }
  return Infinity;
}

test.each<[string, Cluster, number, number]>([
  ['is fixed', { nodes: FIXED }, PATIENCE_MS, PATIENCE_MS],
  ['has a node that is not ready', { nodes: ONE_DOWN }, OUTAGE_MS_MAX, PATIENCE_MS],
  [
    'has only a node that is not ready',
    { nodes: [node('a', { ready: 'Unknown' })] },
    Infinity,
    OUTAGE_MS_MAX,
  ],
  ['has no node', { nodes: [] }, Infinity, PATIENCE_MS],
  ['has only tainted nodes', { nodes: TAINTED }, Infinity, PATIENCE_MS],
  ['serves the API of Karpenter', { nodes: FIXED, serves: '/karpenter.sh' }, Infinity, PATIENCE_MS],
  [
    'has a node of Karpenter',
    { nodes: [node('a', { labels: { 'karpenter.sh/nodepool': 'p' } })] },
    Infinity,
    PATIENCE_MS,
  ],
  [
    'runs Cluster Autoscaler',
    { nodes: FIXED, serves: '/cluster-autoscaler-status' },
    Infinity,
    PATIENCE_MS,
  ],
  ['hides its nodes', {}, Infinity, PATIENCE_MS],
])(
  'in a cluster that %s, an unschedulable pod is awaited as long as that can help',
  async (_what, cluster, limitMs, pinnedLimitMs) => {
    expect([await limitOf(cluster), await limitOf(cluster, 'a')]).toEqual([limitMs, pinnedLimitMs]);
  },
);
