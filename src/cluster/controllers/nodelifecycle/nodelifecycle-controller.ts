// Marks unresponsive nodes as Unknown and their pods as not ready, derives taints from conditions,
// and keeps the beta labels in sync (SS-941).
import type { Lease, Node, Pod } from '../../../core/api/generated/types.ts';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { keyOf, nameOf, splitKey } from '../../../core/api/meta/object.ts';
import { leases, nodes, pods } from '../../../core/api/resources.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext, Watch } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import type { EventHandler, Informer } from '../../../core/client/informer.ts';
import { watchEvents, watchObjects } from '../../../core/client/watches.ts';
import { changeTaints, type NodeWriter } from './change-node.ts';
import { markPodsNotReady, type MarkPodsContext } from './mark-pods-not-ready.ts';
import { LEASE_NAMESPACE, NodeMonitor } from './node-monitor.ts';
import { planLabels } from './plan/label-change.ts';
import type { GracePeriods } from './plan/node-health.ts';
import { planNoSchedule } from './plan/taint-change.ts';

export interface NodeMonitorPeriods extends GracePeriods {
  /** The interval between checks of all nodes, in milliseconds. */
  readonly periodMs: number;
}

/** Upstream's defaults. */
export const NODE_MONITOR_PERIODS: NodeMonitorPeriods = {
  periodMs: 5000,
  graceMs: 50_000,
  startupGraceMs: 60_000,
};

const BY_NODE = 'nodelifecycle/node';
/** Keys of the monitor's queue. */
const LOOK = 'look';
const TAINT = 'taint';
/** The polling interval while taints wait for the rate limit. */
const TAINT_PERIOD_MS = 100;
const NODE_WORKERS = 8;
const POD_WORKERS = 4;

export function createNodeLifecycleController(
  context: ControllerContext,
  periods: NodeMonitorPeriods = NODE_MONITOR_PERIODS,
): Runnable {
  const { informers } = context;
  const recorder = createEventRecorder({ ...context, component: 'node-controller' });
  const nodeInformer = informers.informer(nodes);
  const podInformer = informers.informer(pods);
  const leaseInformer = informers.informer<Lease>(leases, { namespace: LEASE_NAMESPACE });
  podInformer.addIndex(BY_NODE, nodesOf);
  const monitor = new NodeMonitor({
    ...context,
    ...periods,
    recorder,
    nodes: nodeInformer.lister,
    leases: leaseInformer.lister,
    podsOf: (name) => podInformer.lister.byIndex(BY_NODE, name),
  });
  const all = [nodeInformer, podInformer, leaseInformer];
  const looks = createController({
    ...context,
    name: 'node-lifecycle',
    watches: [watchEvents(nodeInformer, ({ enqueue }) => suddenChanges(() => enqueue(LOOK)))],
    informers: all,
    workers: 1,
    async reconcile(key) {
      if (key === LOOK) {
        await monitor.pass();
        if (monitor.hasTaintsToSet) looks.enqueue(TAINT);
        return { requeueAfterMs: periods.periodMs };
      }
      await monitor.taintDue();
      return monitor.hasTaintsToSet ? { requeueAfterMs: TAINT_PERIOD_MS } : {};
    },
  });
  const nodeChanges = createController({
    ...context,
    name: 'node-lifecycle-nodes',
    watches: [watchObjects(nodeInformer)],
    informers: all,
    workers: NODE_WORKERS,
    reconcile: (name) => followConditions(context, nodeInformer.lister.get({ name })),
  });
  const lagging = createController({
    ...context,
    name: 'node-lifecycle-pods',
    watches: [watchPlacements(podInformer, (pod) => (isSilent(monitor, pod) ? [keyOf(pod)] : []))],
    informers: all,
    workers: POD_WORKERS,
    reconcile: (key) =>
      markIfSilent({ ...context, recorder }, podInformer.lister.get(splitKey(key)), monitor),
  });
  const parts = inSequence([recorder, nodeChanges, lagging, looks]);
  return {
    async start() {
      await parts.start();
      looks.enqueue(LOOK);
    },
    stop: () => parts.stop(),
  };
}

/** Triggers an immediate check when a node is added, is deleted or becomes ready. */
function suddenChanges(look: () => void): EventHandler<Node> {
  return {
    add: look,
    update(previous, node) {
      if (!isReady(previous) && isReady(node)) look();
    },
    delete: look,
  };
}

/** Enqueues the keys from `placed` when a pod is bound to a node. */
function watchPlacements(informer: Informer<Pod>, placed: (pod: Pod) => readonly string[]): Watch {
  return watchEvents(informer, ({ enqueue }) => ({
    add: (pod) => placed(pod).forEach(enqueue),
    update(previous, pod) {
      if (previous.spec?.nodeName !== pod.spec?.nodeName) placed(pod).forEach(enqueue);
    },
  }));
}

function nodesOf({ spec }: Pod): string[] {
  return spec?.nodeName === undefined || spec.nodeName === '' ? [] : [spec.nodeName];
}

function isReady({ status }: Node): boolean {
  return findCondition(status?.conditions, 'Ready')?.status === 'True';
}

async function followConditions(writer: NodeWriter, node: Node | undefined): Promise<void> {
  if (node === undefined) return;
  await changeTaints(writer, node, planNoSchedule);
  const labels = planLabels(node);
  if (labels === undefined) return;
  const body = { metadata: { uid: node.metadata.uid, labels } };
  const name = { name: nameOf(node) };
  await writer.client.resource(nodes).patch(name, { type: 'merge', body });
}

function isSilent(monitor: NodeMonitor, { spec }: Pod): boolean {
  const ready = monitor.readyOf(spec?.nodeName ?? '');
  return ready !== undefined && ready !== 'True';
}

/** Handles a pod that was bound after its node became unresponsive. */
async function markIfSilent(
  marker: MarkPodsContext,
  pod: Pod | undefined,
  monitor: NodeMonitor,
): Promise<void> {
  if (pod !== undefined && isSilent(monitor, pod)) await markPodsNotReady(marker, [pod]);
}
