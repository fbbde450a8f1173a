// Keeps as many pods as ReplicaSets and ReplicationControllers ask for: one controller for both.
import type { Pod, ReplicaSet } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  isControlledBy,
  isTerminating,
  splitKey,
  uidOf,
} from '../../../core/api/meta/object.ts';
import { isNamespaceTerminating } from '../../../core/api/meta/status-error.ts';
import { replicationControllers } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { pods, replicaSets } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type {
  ControllerContext,
  ReconcileResult,
} from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import { watchObjects } from '../../../core/client/watches.ts';
import {
  findDependents,
  watchDependents,
  type Dependents,
} from '../../../core/workload/dependents.ts';
import { OwnWrites } from '../../../core/workload/own-writes.ts';
import { claimDependents } from '../../../core/workload/ownership.ts';
import { isActive, isStillTerminating } from '../../../core/workload/plan/pod-state.ts';
import { podFromTemplate } from '../../../core/workload/plan/pod-template.ts';
import { createPodControl, type PodControl } from '../../../core/workload/pod-control.ts';
import { slowStart } from '../../../core/workload/slow-start.ts';
import { planReplicas, type ReplicaPlan } from './plan/plan-replicas.ts';
import {
  replicaSelector,
  replicasOf,
  templateOf,
  type OwnedPods,
  type ReplicaOwner,
} from './plan/replica-owner.ts';
import { nextAvailabilityMs, replicaStatus, statusDiffers } from './plan/replica-status.ts';

export function createReplicaSetController(context: ControllerContext): Runnable {
  return createReplicaController(context, {
    resource: replicaSets,
    component: 'replicaset-controller',
  });
}

export function createReplicationController(context: ControllerContext): Runnable {
  return createReplicaController(context, {
    resource: replicationControllers,
    component: 'replication-controller',
  });
}

interface ReplicaKind {
  readonly resource: ResourceDefinition<ReplicaOwner>;
  readonly component: string;
}

interface SyncContext extends ReplicaKind, Pick<ControllerContext, 'client' | 'clock'> {
  readonly pods: Dependents<Pod>;
  readonly control: PodControl;
  readonly writes: OwnWrites;
  /** Pods of all replica sets with the same controller. */
  readonly relatedPods: (owner: ReplicaOwner) => Pod[];
}

function createReplicaController(context: ControllerContext, kind: ReplicaKind): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const owners = informers.informer(kind.resource);
  const podInformer = informers.informer(pods);
  const siblings = findDependents(owners);
  const dependents = findDependents(podInformer);
  const recorder = createEventRecorder({ ...context, component: kind.component });
  const writes = new OwnWrites([podInformer, owners]);
  const sync: SyncContext = {
    ...context,
    ...kind,
    pods: dependents,
    control: createPodControl({ client, recorder, writes }),
    writes,
    relatedPods(owner) {
      const uid = controllerOf(owner)?.uid;
      return uid === undefined
        ? []
        : siblings.of(uid).flatMap((replicaOwner) => dependents.of(uidOf(replicaOwner)));
    },
  };
  const controller = createController({
    clock,
    logger,
    metrics,
    name: kind.resource.singular,
    watches: [
      watchObjects(owners),
      watchDependents(podInformer, { informer: owners, selectorOf: replicaSelector }),
    ],
    async reconcile(key) {
      writes.assertSeen(key);
      const owner = owners.lister.get(splitKey(key));
      if (owner) return await syncReplicas(owner, sync);
      writes.forget(key);
    },
  });
  return inSequence([recorder, controller]);
}

async function syncReplicas(
  owner: ReplicaOwner,
  context: SyncContext,
): Promise<ReconcileResult | void> {
  const { clock } = context;
  const owned = await ownedPods(owner, context);
  if (!owned) return;
  const failure = isTerminating(owner) ? undefined : await bringToSize(owner, owned, context);
  const nowMs = clock.now();
  const message = failure === undefined ? undefined : errorMessage(failure);
  const status = replicaStatus(owner, { pods: owned, failure: message, nowMs });
  if (statusDiffers(owner, status)) {
    const api = context.client.resource(context.resource);
    context.writes.record(owner, await api.updateStatus({ ...owner, status } as ReplicaSet));
  }
  if (failure !== undefined) throw failure;
  const requeueAfterMs = nextAvailabilityMs(owner, owned, nowMs);
  return requeueAfterMs === undefined ? undefined : { requeueAfterMs };
}

/**
 * Returns the owner's pods, after adopting and releasing pods by its selector. Undefined if the
 * selector is invalid.
 */
async function ownedPods(
  owner: ReplicaOwner,
  { client, resource, pods: dependents, writes }: SyncContext,
): Promise<OwnedPods | undefined> {
  const selector = replicaSelector(owner);
  if (!selector) return undefined;
  const candidates = dependents.candidates(owner);
  const active = await claimDependents(candidates.filter(isActive), {
    client,
    owner,
    ownerResource: resource,
    resource: pods,
    selector,
    onAdopted: (pod) => writes.record(owner, pod),
  });
  const isOwn = (pod: Pod) => isControlledBy(pod, owner);
  return { active, terminating: candidates.filter((pod) => isStillTerminating(pod) && isOwn(pod)) };
}

/** Creates or deletes pods, and returns the error, if any. */
async function bringToSize(
  owner: ReplicaOwner,
  { active }: OwnedPods,
  context: SyncContext,
): Promise<unknown> {
  const related = context.relatedPods(owner);
  const nowMs = context.clock.now();
  const replicas = replicasOf(owner);
  const minReadySeconds = owner.spec?.minReadySeconds;
  const plan = planReplicas({ replicas, active, related, minReadySeconds, nowMs });
  try {
    await carryOut(owner, plan, context);
    return undefined;
  } catch (error) {
    return error;
  }
}

async function carryOut(
  owner: ReplicaOwner,
  { create, remove }: ReplicaPlan,
  { control }: SyncContext,
): Promise<void> {
  const pod = podFromTemplate(templateOf(owner), owner);
  await slowStart(Array.from({ length: create }), async () => {
    try {
      await control.create(owner, pod);
    } catch (error) {
      // A terminating namespace accepts no new pods.
      if (!isNamespaceTerminating(error)) throw error;
    }
  });
  const results = await Promise.allSettled(remove.map((one) => control.delete(owner, one)));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}
