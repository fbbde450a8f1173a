// Handles embedded nodes that no longer run, such as after `--nodes 2` and then `--nodes 1`.
// Upstream waits for missed heartbeats, but this server knows its nodes at startup. Part of the
// composition root.
import { TAINT } from '../../core/api/core/node/taint.ts';
import type { Node, Taint } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { nodes, pods } from '../../core/api/resources.ts';
import type { Clock } from '../../core/base/clock.ts';
import { formatTime } from '../../core/base/pure/time.ts';
import type { Client } from '../../core/client/client.ts';
import { changeTaints, writeNodeWithRetry } from '../controllers/nodelifecycle/change-node.ts';
import { markPodsNotReady } from '../controllers/nodelifecycle/mark-pods-not-ready.ts';
import { unknownConditions } from '../controllers/nodelifecycle/plan/node-health.ts';

export interface AbsentNodeContext {
  readonly client: Client;
  readonly clock: Clock;
  /** Names of the nodes that this server starts. */
  readonly started: ReadonlySet<string>;
}

/** Matches the version that embedded kubelets report. Manually created nodes are left alone. */
const OUR_VERSION = /\+ordinal$/;

/** Keeps new pods off an absent node. */
const UNREACHABLE: Taint = { key: TAINT.unreachable, effect: 'NoSchedule' };
/**
 * The taint that declares that nothing runs on the node, so that deleted pods are removed
 * immediately. Its usual effect, NoExecute, would delete all pods of the node, although the node
 * may come back.
 */
const OUT_OF_SERVICE: Taint = { key: TAINT.outOfService, effect: 'NoSchedule' };

/** Resolves when absent nodes and their pods are not ready. Call it before the scheduler starts. */
export async function markAbsentNodesNotReady(settlement: AbsentNodeContext): Promise<void> {
  const { client, clock, started } = settlement;
  const { items } = await client.resource(nodes).list();
  const back = items.filter((node) => started.has(nameOf(node)));
  const absent = items.filter((node) => isOurs(node) && !started.has(nameOf(node)));
  await Promise.all([
    ...back.map((node) =>
      changeTaints(settlement, node, () => ({ add: [], remove: [OUT_OF_SERVICE] })),
    ),
    ...absent.map(async (node) => {
      await changeTaints(settlement, node, () => ({ add: [UNREACHABLE], remove: [] }));
      await writeNodeWithRetry(settlement, node, async (newest) => {
        const conditions = unknownConditions(newest, formatTime(clock.now()));
        const status = { ...newest.status, conditions };
        await client.resource(nodes).updateStatus({ ...newest, status });
      });
    }),
  ]);
  if (absent.length === 0) return;
  const names = new Set(absent.map(nameOf));
  const all = await client.resource(pods).list();
  const lost = all.items.filter(({ spec }) => names.has(spec?.nodeName ?? ''));
  // Events are discarded, because no client can read them yet.
  await markPodsNotReady({ client, clock, recorder: { event() {} } }, lost);
}

/**
 * Taints the absent nodes as out of service. Call this only when none of their containers is left.
 */
export async function taintAbsentNodes(settlement: AbsentNodeContext): Promise<void> {
  const { items } = await settlement.client.resource(nodes).list();
  const absent = items.filter((node) => isOurs(node) && !settlement.started.has(nameOf(node)));
  await Promise.all(
    absent.map((node) =>
      changeTaints(settlement, node, () => ({ add: [OUT_OF_SERVICE], remove: [] })),
    ),
  );
}

function isOurs({ status }: Node): boolean {
  return OUR_VERSION.test(status?.nodeInfo?.kubeletVersion ?? '');
}

const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane';

/**
 * Gives a node the control plane label, by which manifests written for kind select the first node.
 * A kubelet may not set this label itself. Does nothing if the node is not registered yet, as may
 * happen during a partition.
 */
export async function labelControlPlane(client: Client, name: string): Promise<void> {
  const api = client.resource(nodes);
  const node = await api.get({ name }).catch(ignoring(isNotFound));
  if (!node || node.metadata.labels?.[CONTROL_PLANE] !== undefined) return;
  await api.patch(
    { name },
    { type: 'merge', body: { metadata: { labels: { [CONTROL_PLANE]: '' } } } },
  );
}
