// Plans a DaemonSet's pods: creates missing ones, deletes surplus ones and replaces outdated ones.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, keyOf } from '../../../../core/api/meta/object.ts';
import { isReady } from '../../../../core/workload/plan/pod-state.ts';
import { isUpdated } from './daemon-pod.ts';
import {
  isDaemonAvailable,
  resolveMaxSurge,
  type DaemonView,
  type DaemonNode,
} from './daemon-view.ts';
import { planUpdate } from './plan-update.ts';

/** The most pods that one sync creates or deletes. */
const BURST_MAX = 250;

export interface DaemonEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

export interface DaemonPlan {
  /** Names of the nodes that get a pod. */
  readonly create: readonly string[];
  readonly remove: readonly Pod[];
  readonly events: readonly DaemonEvent[];
  /** Nodes whose pod has failed and is replaced now. */
  readonly failed: readonly string[];
  /** The time until a failed pod may be replaced. */
  readonly waitMs: number | undefined;
}

/** Milliseconds until the failed pod of a node may be replaced; 0: now. */
export type FailedPodBackoff = (node: string) => number;

/** Missing pods are created first. The rolling update proceeds only when none is missing. */
export function planDaemons(view: DaemonView, waitOf: FailedPodBackoff): DaemonPlan {
  const parts = view.places.map((place) => planPlace(place, view, waitOf));
  const waits = parts.flatMap(({ waitMs }) => waitMs ?? []);
  const plan = {
    create: parts.flatMap(({ create }) => create),
    remove: [...parts.flatMap(({ remove }) => remove), ...view.strays],
    events: parts.flatMap(({ events }) => events),
    failed: parts.flatMap(({ failed }) => failed),
    waitMs: waits.length > 0 ? Math.min(...waits) : undefined,
  };
  const isComplete = plan.create.length + plan.remove.length === 0;
  const rolls = view.set.spec?.updateStrategy?.type !== 'OnDelete';
  const { create, remove } = isComplete && rolls ? planUpdate(view) : plan;
  return { ...plan, create: create.slice(0, BURST_MAX), remove: remove.slice(0, BURST_MAX) };
}

const NOTHING: DaemonPlan = { create: [], remove: [], events: [], failed: [], waitMs: undefined };

function planPlace(place: DaemonNode, view: DaemonView, waitOf: FailedPodBackoff): DaemonPlan {
  const { node, runs, mayStay, pods } = place;
  if (runs && pods.length === 0) return { ...NOTHING, create: [node] };
  const living = pods.filter((pod) => !isTerminating(pod));
  if (!mayStay) return { ...NOTHING, remove: living };
  const ended = living.filter(({ status }) => /^(Failed|Succeeded)$/.test(status?.phase ?? ''));
  const running = living.filter((pod) => !ended.includes(pod));
  const waitMs = ended.some(hasFailed) ? waitOf(node) : 0;
  const replaced = ended.filter((pod) => waitMs === 0 || !hasFailed(pod));
  const surplus = resolveMaxSurge(view) > 0 ? surplusWithSurge(running, view) : running.slice(1);
  // A surge may begin while the old pod is still terminating.
  const isMissing = resolveMaxSurge(view) > 0 && running.length === 0 && runs;
  return {
    create: isMissing ? [node] : [],
    remove: [...replaced, ...surplus],
    events: replaced.map((pod) => endEvent(pod, node)),
    failed: replaced.some(hasFailed) ? [node] : [],
    waitMs: waitMs > 0 ? waitMs : undefined,
  };
}

function hasFailed({ status }: Pod): boolean {
  return status?.phase === 'Failed';
}

function endEvent(pod: Pod, node: string): DaemonEvent {
  const word = hasFailed(pod) ? 'failed' : 'succeeded';
  const action = hasFailed(pod) ? 'kill' : 'delete';
  return {
    type: hasFailed(pod) ? 'Warning' : 'Normal',
    reason: hasFailed(pod) ? 'FailedDaemonPod' : 'SucceededDaemonPod',
    message: `Found ${word} daemon pod ${keyOf(pod)} on node ${node}, will try to ${action} it`,
  };
}

/** Allows one old and one new pod. The old one is deleted when the new one is available. */
function surplusWithSurge(running: readonly Pod[], view: DaemonView): Pod[] {
  if (running.length <= 1) return [];
  const newPod = running.find((pod) => isUpdated(pod, view));
  const oldPod = running.find((pod) => !isUpdated(pod, view));
  const others = running.filter((pod) => pod !== newPod && pod !== oldPod);
  if (!newPod || !oldPod) return others;
  return !isReady(oldPod) || isDaemonAvailable(newPod, view) ? [...others, oldPod] : others;
}
