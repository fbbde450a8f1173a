// The DaemonSet controller, which keeps one pod on each node that is eligible for a DaemonSet.
import type { DaemonSet, Node, Pod } from '../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { isTerminating, keyOf, splitKey, uidOf } from '../../../core/api/meta/object.ts';
import { isNamespaceTerminating } from '../../../core/api/meta/status-error.ts';
import { daemonSets } from '../../../core/api/other-resources.ts';
import { controllerRevisions, nodes, pods } from '../../../core/api/resources.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import { backoffMs } from '../../../core/base/pure/backoff.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type {
  ControllerContext,
  EventRecorder,
  ReconcileResult,
  Watch,
} from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import type { Informer, Lister } from '../../../core/client/informer.ts';
import { watchObjects } from '../../../core/client/watches.ts';
import {
  findDependents,
  watchDependents,
  type Dependents,
} from '../../../core/workload/dependents.ts';
import { OwnWrites } from '../../../core/workload/own-writes.ts';
import { claimDependents } from '../../../core/workload/ownership.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { createPodControl, type PodControl } from '../../../core/workload/pod-control.ts';
import { slowStart } from '../../../core/workload/slow-start.ts';
import { daemonPod } from './plan/daemon-pod.ts';
import { hashOf } from './plan/daemon-revisions.ts';
import { daemonStatus, nextAvailabilityMs, statusDiffers } from './plan/daemon-status.ts';
import { daemonViewOf, type DaemonView } from './plan/daemon-view.ts';
import { planDaemons, type DaemonPlan } from './plan/plan-daemons.ts';
import { syncRevision, truncateHistory, type RevisionContext } from './sync-revision.ts';

/** The back-off for replacing a failed pod on a node. */
const FAILED_BACKOFF = { initialMs: 1000, maxMs: 900_000 };

interface SyncContext extends RevisionContext, Pick<ControllerContext, 'clock'> {
  readonly recorder: EventRecorder;
  readonly control: PodControl;
  readonly pods: Dependents<Pod>;
  readonly nodes: Lister<Node>;
  /** Failures by uid of the set, then by node. */
  readonly failures: Map<string, Map<string, { count: number; lastMs: number }>>;
}

export function createDaemonSetController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const owners = informers.informer(daemonSets);
  const podInformer = informers.informer(pods);
  const revisions = informers.informer(controllerRevisions);
  const nodeInformer = informers.informer(nodes);
  const recorder = createEventRecorder({ ...context, component: 'daemonset-controller' });
  const writes = new OwnWrites([owners, podInformer, revisions]);
  const sync: SyncContext = {
    ...context,
    recorder,
    writes,
    control: createPodControl({ client, recorder, writes }),
    pods: findDependents(podInformer),
    revisions: findDependents(revisions),
    nodes: nodeInformer.lister,
    failures: new Map(),
  };
  const selectorOf = ({ spec }: DaemonSet) => parsedSelector(spec?.selector);
  const controller = createController({
    clock,
    logger,
    metrics,
    name: 'daemonset',
    watches: [
      watchObjects(owners),
      watchDependents(podInformer, { informer: owners, selectorOf }),
      watchDependents(revisions, { informer: owners, selectorOf }),
      watchNodes(nodeInformer, () => owners.lister.list().map(keyOf)),
    ],
    async reconcile(key) {
      writes.assertSeen(key);
      const set = owners.lister.get(splitKey(key));
      if (set && !isTerminating(set)) return await syncDaemons(set, sync);
      writes.forget(key);
      if (set) sync.failures.delete(uidOf(set));
    },
  });
  return inSequence([recorder, controller]);
}

/** Ignores heartbeats and other node changes that do not affect placement. */
function watchNodes(informer: Informer<Node>, allKeys: () => string[]): Watch {
  return {
    informer,
    subscribe({ enqueue }) {
      const wake = () => allKeys().forEach(enqueue);
      return informer.addEventHandler({
        add: wake,
        update({ metadata, spec }, next) {
          const isSame =
            semanticEqual(metadata.labels, next.metadata.labels) &&
            semanticEqual(spec?.taints, next.spec?.taints);
          if (!isSame) wake();
        },
        delete: wake,
      });
    },
  };
}

async function syncDaemons(set: DaemonSet, context: SyncContext): Promise<ReconcileResult | void> {
  const selector = parsedSelector(set.spec?.selector);
  if (!selector) return;
  const { client, writes, clock, recorder } = context;
  const found = await syncRevision(set, selector, context);
  const owned = await claimDependents(context.pods.candidates(set), {
    client,
    owner: set,
    ownerResource: daemonSets,
    resource: pods,
    selector,
    onAdopted: (pod) => writes.record(set, pod),
  });
  const hash = hashOf(found.current);
  const view = daemonViewOf({
    set,
    hash,
    nodes: context.nodes.list(),
    pods: owned,
    nowMs: clock.now(),
  });
  const plan = planDaemons(view, (node) => failureWait(set, node, context));
  for (const { type, ...event } of plan.events) recorder.event(set, type, event);
  const error = await carryOut(view, plan, context);
  await truncateHistory(set, { found, pods: owned }, context);
  const status = daemonStatus(view);
  if (statusDiffers(set, status)) {
    writes.record(set, await client.resource(daemonSets).updateStatus({ ...set, status }));
  }
  if (error !== undefined) throw error;
  const waits = [plan.waitMs, nextAvailabilityMs(view)].filter((waitMs) => waitMs !== undefined);
  return waits.length === 0 ? undefined : { requeueAfterMs: Math.min(...waits) };
}

/** Creates and deletes the planned pods, and returns the first error, if any. */
async function carryOut(
  { set, hash }: DaemonView,
  { create, remove, failed }: DaemonPlan,
  context: SyncContext,
): Promise<unknown> {
  const { control, clock } = context;
  const failures = context.failures.get(uidOf(set)) ?? new Map();
  for (const node of failed) {
    const count = (failures.get(node)?.count ?? 0) + 1;
    context.failures.set(uidOf(set), failures.set(node, { count, lastMs: monotonicMs(clock) }));
  }
  let error: unknown;
  try {
    await slowStart(create, async (node) => {
      await control.create(set, daemonPod(set, node, hash));
    });
  } catch (failure) {
    // A terminating namespace accepts no new pods.
    if (!isNamespaceTerminating(failure)) error = failure;
  }
  const results = await Promise.allSettled(remove.map((pod) => control.delete(set, pod)));
  return error ?? results.find((result) => result.status === 'rejected')?.reason;
}

function failureWait(set: DaemonSet, node: string, { failures, clock }: SyncContext): number {
  const known = failures.get(uidOf(set))?.get(node);
  if (!known) return 0;
  return Math.max(
    known.lastMs + backoffMs(known.count - 1, FAILED_BACKOFF) - monotonicMs(clock),
    0,
  );
}
