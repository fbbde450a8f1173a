// The Deployment controller. The code in plan/ decides what to do, and apply-sets.ts carries it
// out.
import type {
  Deployment,
  DeploymentStatus,
  Pod,
  ReplicaSet,
} from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, splitKey, uidOf } from '../../../core/api/meta/object.ts';
import { isNamespaceTerminating } from '../../../core/api/meta/status-error.ts';
import { deployments, pods, replicaSets } from '../../../core/api/resources.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type {
  ControllerContext,
  EventRecorder,
  ReconcileResult,
  Watch,
} from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import type { Informer } from '../../../core/client/informer.ts';
import { watchObjects } from '../../../core/client/watches.ts';
import {
  findDependents,
  ownerOf,
  watchDependents,
  type Dependents,
} from '../../../core/workload/dependents.ts';
import { OwnWrites } from '../../../core/workload/own-writes.ts';
import { claimDependents } from '../../../core/workload/ownership.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { applySets } from './apply-sets.ts';
import { isRolling } from './plan/fenceposts.ts';
import { planDeployment } from './plan/plan-deployment.ts';
import { REVISION, type DeploymentReplicaSets } from './plan/replica-sets.ts';

interface SyncContext extends Pick<ControllerContext, 'client' | 'clock'> {
  readonly recorder: EventRecorder;
  readonly writes: OwnWrites;
  readonly sets: Dependents<ReplicaSet>;
  readonly pods: Dependents<Pod>;
}

export function createDeploymentController(context: ControllerContext): Runnable {
  const { informers, clock, logger, metrics } = context;
  const owners = informers.informer(deployments);
  const sets = informers.informer(replicaSets);
  const podInformer = informers.informer(pods);
  const recorder = createEventRecorder({ ...context, component: 'deployment-controller' });
  const writes = new OwnWrites([owners, sets]);
  const sync: SyncContext = {
    ...context,
    recorder,
    writes,
    sets: findDependents(sets),
    pods: findDependents(podInformer),
  };
  const selectorOf = ({ spec }: Deployment) => parsedSelector(spec?.selector);
  const controller = createController({
    clock,
    logger,
    metrics,
    name: 'deployment',
    watches: [
      watchObjects(owners),
      watchDependents(sets, { informer: owners, selectorOf }),
      watchLastPods(podInformer, { sets, owners }),
    ],
    async reconcile(key) {
      writes.assertSeen(key);
      const deployment = owners.lister.get(splitKey(key));
      if (deployment) return await syncDeployment(deployment, sync);
      writes.forget(key);
    },
  });
  return inSequence([recorder, controller]);
}

/**
 * Enqueues a Deployment with the Recreate strategy when one of its pods is deleted, because its
 * rollout waits until all old pods are gone.
 */
function watchLastPods(
  informer: Informer<Pod>,
  { sets, owners }: { sets: Informer<ReplicaSet>; owners: Informer<Deployment> },
): Watch {
  return {
    informer,
    subscribe: ({ enqueue }) =>
      informer.addEventHandler({
        delete(pod) {
          const set = ownerOf(pod, sets);
          const deployment = set && ownerOf(set, owners);
          if (deployment && !isRolling(deployment)) enqueue(keyOf(deployment));
        },
      }),
  };
}

async function syncDeployment(
  deployment: Deployment,
  context: SyncContext,
): Promise<ReconcileResult | void> {
  const { client, writes, clock } = context;
  const selector = parsedSelector(deployment.spec?.selector);
  if (!selector) return;
  const present = await claimDependents(context.sets.candidates(deployment), {
    client,
    owner: deployment,
    ownerResource: deployments,
    resource: replicaSets,
    selector,
    onAdopted: (set) => writes.record(deployment, set),
  });
  const podsOf = (set: ReplicaSet) => context.pods.of(uidOf(set));
  const nowMs = clock.now();
  const plan = planDeployment({ deployment, replicaSets: present, podsOf, nowMs });
  try {
    await applySets(deployment, plan, { ...context, present, nowMs });
  } catch (error) {
    // A terminating namespace accepts no new ReplicaSets.
    if (isNamespaceTerminating(error)) return;
    throw error;
  }
  await writeStatus(deployment, plan, context);
  return plan.recheckMs === undefined ? undefined : { requeueAfterMs: plan.recheckMs };
}

/** Also writes the revision annotation, which `kubectl rollout` reads. */
async function writeStatus(
  deployment: Deployment,
  { sets, status }: { sets: DeploymentReplicaSets; status: DeploymentStatus },
  { client, writes }: SyncContext,
): Promise<void> {
  const { annotations } = deployment.metadata;
  const revision = sets.newSet?.metadata.annotations?.[REVISION];
  const isNamed = revision === undefined || annotations?.[REVISION] === revision;
  if (isNamed && jsonEqual(withCounts(deployment.status), withCounts(status))) return;
  const named = isNamed ? annotations : { ...annotations, [REVISION]: revision };
  const metadata = { ...deployment.metadata, ...(named ? { annotations: named } : {}) };
  const written = await client
    .resource(deployments)
    .updateStatus({ ...deployment, metadata, status });
  writes.record(deployment, written);
}

/** Fills in the zero counts that the API omits. */
function withCounts(status: DeploymentStatus | undefined): DeploymentStatus {
  const none = { replicas: 0, updatedReplicas: 0, readyReplicas: 0 };
  return { ...none, availableReplicas: 0, unavailableReplicas: 0, ...status };
}
