// One attempt to place one pod.
import type { Pod, PodCondition } from '../../../core/api/generated/types.ts';
import { findCondition, setCondition } from '../../../core/api/meta/conditions.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { isNotFound, isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import { pods } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder, ReconcileResult } from '../../../core/client/controller-context.ts';
import { bindPod, applyVolumePlan } from './bind-pod.ts';
import type { PendingPods } from './pending-pods.ts';
import { chooseNode, type ClusterView } from './plan/choose-node.ts';
import {
  mayHaveRecreatedClaims,
  needsScheduling,
  type ClusterState,
} from './plan/cluster-state.ts';
import { planPreemption } from './plan/plan-preemption.ts';
import { schedulerPodInfo } from './plan/pod-facts.ts';
import { planVolumes, resolveVolumes } from './plan/pod-volumes.ts';
import { preempt } from './preempt.ts';
import type { VolumeReservations } from './volume-reservations.ts';

/** An unschedulable pod is retried after this time, even if nothing has changed. */
const RETRY_MS = 300_000;

export interface SchedulingContext {
  readonly client: Client;
  readonly clock: Clock;
  readonly recorder: EventRecorder;
  readonly state: ClusterState;
  readonly reservations: VolumeReservations;
  readonly pending: PendingPods;
  /** The pod as cached. */
  pod(key: string): Pod | undefined;
  view(): ClusterView;
  /** True if the pod's PDB allows no disruption now. */
  readonly isProtected: (pod: Pod) => boolean;
}

/**
 * Schedules one pod: chooses the node synchronously, and then writes the result. Throws
 * StatusError.
 */
export async function schedulePod(
  key: string,
  context: SchedulingContext,
): Promise<ReconcileResult | void> {
  const { client, state, pending, recorder, reservations } = context;
  if (state.isConfirmed(key)) return;
  const pod = context.pod(key);
  state.forget(key);
  if (pod && mayHaveRecreatedClaims(pod)) return await promiseLateClaims(pod, context);
  if (!pod || !needsScheduling(pod)) return pending.delete(key);
  const facts = schedulerPodInfo(pod);
  const decision = chooseNode(facts, context.view());
  if (!decision.node) {
    const preemption = planPreemption(facts, context.view(), context.isProtected);
    // Assume the pod on its nominated node, so that no other pod takes the freed space.
    if (preemption) state.assume(facts, preemption.node);
    await refuse(pod, key, { message: decision.message, context });
    if (preemption) await preempt(pod, preemption, context);
    return { requeueAfterMs: RETRY_MS };
  }
  const node = decision.node.name;
  state.assume(facts, node);
  try {
    if (decision.volumes.reserve.length + decision.volumes.provision.length > 0) {
      await applyVolumePlan(decision.volumes, node, { client, reservations });
      // The pod is requeued when its PVC changes. Until then it stays assumed on the node.
      return { requeueAfterMs: RETRY_MS };
    }
    await bindPod(client, pod, node);
    state.confirm(key);
  } catch (error) {
    state.forget(key);
    if (isNotFound(error) && !context.pod(key)) return;
    throw error;
  }
  pending.delete(key);
  const message = `Successfully assigned ${namespaceOf(pod)}/${nameOf(pod)} to ${node}`;
  recorder.event(pod, 'Normal', { reason: 'Scheduled', message });
}

/** Reports why the pod is unschedulable in a condition and an event, if the reason has changed. */
async function refuse(
  pod: Pod,
  key: string,
  { message, context }: { message: string; context: SchedulingContext },
): Promise<void> {
  const { client, clock, recorder, pending } = context;
  if (pending.fail(key, message)) {
    recorder.event(pod, 'Warning', { reason: 'FailedScheduling', message });
  }
  const old = findCondition(pod.status?.conditions, 'PodScheduled');
  if (old?.status === 'False' && old.message === message) return;
  const [condition] = setCondition<PodCondition>(
    old ? [old] : [],
    { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message },
    formatTime(clock.now()),
  );
  const name = { namespace: namespaceOf(pod), name: nameOf(pod), subresource: 'status' };
  const body = { metadata: { uid: pod.metadata.uid }, status: { conditions: [condition] } };
  try {
    await client.resource(pods).patch(name, { type: 'strategic', body });
  } catch (error) {
    if (!isNotFoundOrConflict(error)) throw error;
  }
}

/**
 * Selects the pod's node for PVCs that were recreated after the pod was scheduled. The pod's set
 * recreates a PVC that is deleted during scheduling (SS-212), and the new PVC would wait forever,
 * because the pod is not scheduled again. `pod` must satisfy `mayHaveRecreatedClaims`. Throws
 * StatusError.
 */
async function promiseLateClaims(
  pod: Pod,
  context: { client: Client; reservations: VolumeReservations; view(): ClusterView },
): Promise<void> {
  const { nodes, volumes } = context.view();
  const claims = resolveVolumes(schedulerPodInfo(pod), volumes);
  if (typeof claims === 'string' || claims.waiting.length === 0) return;
  const placed = nodes.find(({ name }) => name === pod.spec?.nodeName);
  if (!placed) return;
  const plan = planVolumes(claims, placed.node, volumes);
  if (typeof plan !== 'string') await applyVolumePlan(plan, placed.name, context);
}
