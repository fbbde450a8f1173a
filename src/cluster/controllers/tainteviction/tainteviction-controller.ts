// Evicts pods from nodes with NoExecute taints once their tolerations have run out (SS-943).
import type { Node, Pod, PodCondition } from '../../../core/api/generated/types.ts';
import { findCondition, setCondition } from '../../../core/api/meta/conditions.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, nameOf, namespacedName, splitKey, uidOf } from '../../../core/api/meta/object.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import { nodes, pods } from '../../../core/api/resources.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type { Client } from '../../../core/client/client.ts';
import type {
  ControllerContext,
  ReconcileResult,
  Watch,
} from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import type { Informer } from '../../../core/client/informer.ts';
import { watchEvents } from '../../../core/client/watches.ts';
import { noExecuteTaints, planEviction } from './plan/plan-eviction.ts';

const BY_NODE = 'tainteviction/node';
const REASON = 'DeletionByTaintManager';
const WORKERS = 8;

export function createTaintEvictionController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const component = 'taint-eviction-controller';
  const recorder = createEventRecorder({ ...context, component });
  const nodeInformer = informers.informer(nodes);
  const podInformer = informers.informer(pods);
  podInformer.addIndex(BY_NODE, ({ spec }) => (spec?.nodeName ? [spec.nodeName] : []));
  /** When each pod's toleration timer started. Keyed by UID, because names are reused. */
  const running = new Map<string, number>();

  const taintsOf = (pod: Pod) =>
    noExecuteTaints(nodeInformer.lister.get({ name: pod.spec?.nodeName ?? '' })?.spec?.taints);
  const tell = (pod: Pod, what: string) => {
    const message = `${what} ${keyOf(pod)}`;
    recorder.event(pod, 'Normal', { reason: 'TaintManagerEviction', message });
  };
  const cancel = (pod: Pod) => {
    if (running.delete(uidOf(pod))) tell(pod, 'Cancelling deletion of Pod');
  };
  const concerns = (pod: Pod) => running.has(uidOf(pod)) || taintsOf(pod).length > 0;
  const controller = createController({
    name: 'taint-eviction',
    clock,
    logger,
    metrics,
    watches: [
      watchPods(podInformer, { concerns, cancel }),
      watchTaints(nodeInformer, (node) => podInformer.lister.byIndex(BY_NODE, nameOf(node))),
    ],
    workers: WORKERS,
    async reconcile(key): Promise<ReconcileResult> {
      const pod = podInformer.lister.get(splitKey(key));
      if (pod === undefined) return {};
      const uid = uidOf(pod);
      const taints = taintsOf(pod);
      const tolerations = pod.spec?.tolerations ?? [];
      const nowMs = monotonicMs(clock);
      const plan = planEviction({ taints, tolerations, sinceMs: running.get(uid), nowMs });
      if (plan.do === 'wait') {
        if (!running.has(uid)) running.set(uid, nowMs);
        return { requeueAfterMs: plan.untilMs - nowMs };
      }
      if (plan.do === 'stay') cancel(pod);
      else if (!isEvicted(pod)) {
        // Cancel its timer, because the pod is evicted immediately.
        if (!plan.tolerated) cancel(pod);
        const onMarked = () => tell(pod, 'Marking for deletion Pod');
        await evict(client, pod, { now: formatTime(clock.now()), onMarked });
        running.delete(uid);
      }
      return {};
    },
  });
  return inSequence([recorder, controller]);
}

/**
 * Enqueues a pod for which `concerns` is true when it is added, or when its node or tolerations
 * change. Calls `cancel` for deleted pods.
 */
function watchPods(
  informer: Informer<Pod>,
  { concerns, cancel }: { concerns: (pod: Pod) => boolean; cancel: (pod: Pod) => void },
): Watch {
  const handler = (look: (pod: Pod) => void) => ({
    add: look,
    update(previous: Pod, pod: Pod) {
      const isSame =
        previous.spec?.nodeName === pod.spec?.nodeName &&
        semanticEqual(previous.spec?.tolerations, pod.spec?.tolerations);
      if (!isSame) look(pod);
    },
    delete: cancel,
  });
  return watchEvents(informer, ({ enqueue }) =>
    handler((pod) => {
      if (concerns(pod)) enqueue(keyOf(pod));
    }),
  );
}

/** Enqueues a node's pods when its NoExecute taints change. */
function watchTaints(informer: Informer<Node>, podsOf: (node: Node) => readonly Pod[]): Watch {
  const of = (node: Node) => noExecuteTaints(node.spec?.taints);
  return watchEvents(informer, ({ enqueue }) => {
    const wake = (node: Node) => podsOf(node).forEach((pod) => enqueue(keyOf(pod)));
    return {
      add(node) {
        if (of(node).length > 0) wake(node);
      },
      update(previous, node) {
        if (!semanticEqual(of(previous), of(node))) wake(node);
      },
      delete: wake,
    };
  });
}

/** True if this controller has already evicted the pod. */
function isEvicted(pod: Pod): boolean {
  const target = findCondition(pod.status?.conditions, 'DisruptionTarget');
  return pod.metadata.deletionTimestamp !== undefined && target?.reason === REASON;
}

/** Sets DisruptionTarget, calls `onMarked`, and deletes the pod gracefully. */
async function evict(
  client: Client,
  pod: Pod,
  { now, onMarked }: { now: string; onMarked: () => void },
): Promise<void> {
  const resource = client.resource(pods);
  const name = namespacedName(pod);
  try {
    const newest = await resource.get(name);
    if (uidOf(newest) !== uidOf(pod)) return;
    const condition: PodCondition = {
      type: 'DisruptionTarget',
      status: 'True',
      reason: REASON,
      message: 'Taint manager: deleting due to NoExecute taint',
      observedGeneration: newest.metadata.generation,
    };
    const conditions = [...setCondition(newest.status?.conditions, condition, now)];
    await resource.updateStatus({ ...newest, status: { ...newest.status, conditions } });
    onMarked();
    await resource.delete(name, { preconditions: { uid: uidOf(pod) } });
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}
