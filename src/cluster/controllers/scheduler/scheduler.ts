// The scheduler, which binds each unscheduled pod to the best node that fits. Decisions are
// synchronous, so they are made for one pod at a time. The writes run in parallel.
import { claimKeys } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod, PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import { matches, selectorFromObject } from '../../../core/api/meta/labels.ts';
import { keyOf, splitKey } from '../../../core/api/meta/object.ts';
import { namespaces, nodes, podDisruptionBudgets, pods } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import { PendingPods } from './pending-pods.ts';
import {
  ClusterState,
  needsScheduling,
  mayHaveRecreatedClaims,
  SCHEDULER_NAME,
} from './plan/cluster-state.ts';
import { schedulePod, type SchedulingContext } from './schedule-pod.ts';
import { nodeEventHandler, podEventHandler, watchVolumes } from './scheduler-events.ts';
import {
  createVolumeInformers,
  createVolumeView,
  VolumeReservations,
} from './volume-reservations.ts';

/** The most pod bindings that are in progress at once. */
const WORKERS = 32;
const WAITING_BY_CLAIM = 'claim of pod that waits';

/** A PDB with a stale status allows no disruptions. */
function allowedBy({ metadata, status }: PodDisruptionBudget): number {
  const isSeen = (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  return isSeen ? (status?.disruptionsAllowed ?? 0) : 0;
}

const claimsWaitedFor = (pod: Pod) =>
  needsScheduling(pod) || mayHaveRecreatedClaims(pod) ? claimKeys(pod) : [];

/** Serves pods whose schedulerName is `default-scheduler`. */
export function createScheduler(context: ControllerContext): Runnable {
  const { client, clock, logger, metrics, informers } = context;
  const podInformer = informers.informer(pods);
  podInformer.addIndex(WAITING_BY_CLAIM, claimsWaitedFor);
  const nodeInformer = informers.informer(nodes);
  const namespaceInformer = informers.informer(namespaces);
  const budgetInformer = informers.informer(podDisruptionBudgets);
  const volumes = createVolumeInformers(informers);
  const state = new ClusterState();
  const reservations = new VolumeReservations();
  const pending = new PendingPods();
  const recorder = createEventRecorder({ ...context, component: SCHEDULER_NAME });
  const volumeView = createVolumeView(volumes, state, reservations);
  const scheduling: SchedulingContext = {
    client,
    clock,
    recorder,
    state,
    reservations,
    pending,
    pod: (key) => podInformer.lister.get(splitKey(key)),
    view: () => ({
      nodes: state.nodes(),
      avoiding: state.avoiding(),
      namespaceLabels: (name) => namespaceInformer.lister.get({ name })?.metadata.labels,
      volumes: volumeView,
    }),
    isProtected: ({ metadata }) =>
      budgetInformer.lister
        .list(metadata.namespace)
        .filter((budget) => allowedBy(budget) === 0)
        .some(({ spec }) => matches(selectorFromObject(spec?.selector), metadata.labels)),
  };
  const controller = createController({
    name: 'scheduler',
    reconcile: (key) => schedulePod(key, scheduling),
    informers: [
      podInformer,
      nodeInformer,
      namespaceInformer,
      budgetInformer,
      ...Object.values(volumes),
    ],
    workers: WORKERS,
    clock,
    logger,
    metrics,
  });
  const enqueue = (key: string) => controller.enqueue(key);
  const wake = () => pending.wake((key, delayMs) => controller.enqueueAfter(key, delayMs));
  const wakeUsers = (claimKey: string) => {
    for (const pod of podInformer.lister.byIndex(WAITING_BY_CLAIM, claimKey)) enqueue(keyOf(pod));
  };
  const unsubscribe = [
    podInformer.addEventHandler(podEventHandler({ enqueue, state, pending, wake })),
    nodeInformer.addEventHandler(nodeEventHandler(state, wake)),
    ...watchVolumes(volumes, { reservations, wake, wakeUsers }),
  ];
  return {
    async start() {
      await recorder.start();
      await controller.start();
    },
    async stop() {
      for (const stop of unsubscribe) stop();
      await controller.stop();
      await recorder.stop();
    },
  };
}
