// Makes all decisions of one pod sync: the resources that the node grants the pod, the actions, the
// pod's status and its probes. Pure: the worker carries the decisions out, and syncs again after a
// change.
import type { Container, Pod, PodStatus } from '../../../core/api/generated/types.ts';
import { computePodActions } from './compute-pod-actions.ts';
import { earliest, type PodActions } from './pod-actions.ts';
import { allContainers, monotonicTimeOf, type PodSnapshot } from './pod-snapshot.ts';
import { podStatus } from './pod-status.ts';
import { withAllocation } from './resize.ts';
import {
  updatePodAdmission,
  type PodAdmission,
  type PodAdmissionInput,
  type PodEvent,
} from './update-pod-admission.ts';

export interface PodView extends PodAdmissionInput {
  readonly grant: PodAdmission;
  readonly snapshot: Omit<PodSnapshot, 'verdict' | 'resizePending'>;
  readonly runtimeName: string;
  readonly hostIP: string;
}

export interface ProbedContainer {
  readonly container: Container;
  readonly containerId: string;
  readonly startedAtMs: number;
}

export interface PodDecision {
  readonly grant: PodAdmission;
  /** The pod, with the resources that the node has granted it. */
  readonly pod: Pod;
  readonly told: readonly PodEvent[];
  readonly actions: PodActions;
  /** Undefined if no status has to be reported any more. */
  readonly status: PodStatus | undefined;
  readonly probed: readonly ProbedContainer[];
  /** The pod's IP address, or empty until it has one. */
  readonly podIP: string;
}

/**
 * The retry interval for a deferred resize, because other pods may have freed resources by then.
 */
const RESIZE_RETRY_MS = 10_000;

export function decidePod(view: PodView): PodDecision {
  const { grant, told } = updatePodAdmission(view.grant, view);
  const { verdict, resizePending } = grant;
  const pod = withAllocation(view.pod, grant.allocation);
  const snapshot: PodSnapshot = { ...view.snapshot, pod, verdict, resizePending };
  const planned = computePodActions(snapshot);
  const isDeferred = resizePending?.reason === 'Deferred';
  const retryMs = isDeferred ? monotonicTimeOf(snapshot) + RESIZE_RETRY_MS : undefined;
  const actions = { ...planned, wakeAtMs: earliest(planned.wakeAtMs, retryMs) };
  return {
    grant,
    pod,
    told,
    actions,
    status: view.gone ? undefined : statusOf(snapshot, actions, view),
    probed: probedOf(snapshot, actions),
    podIP: snapshot.sandboxes.find(({ ready }) => ready)?.ip ?? '',
  };
}

function statusOf(
  snapshot: PodSnapshot,
  { waits, ended }: PodActions,
  { status: previous, runtimeName, hostIP }: PodView,
): PodStatus {
  return podStatus({ snapshot, waits, previous, runtimeName, hostIP, ended });
}

/** The running containers to probe, except for those that are stopped while the pod continues. */
function probedOf(snapshot: PodSnapshot, { ending, stop }: PodActions): ProbedContainer[] {
  const isStopped = (id: string) =>
    snapshot.stopping.has(id) || stop.some(({ containerId }) => containerId === id);
  return snapshot.containers.flatMap(({ id, name, state, startedAtMs }) => {
    const container = allContainers(snapshot.pod).find((item) => item.name === name);
    if (state !== 'running' || container === undefined) return [];
    if (!ending && isStopped(id)) return [];
    return [{ container, containerId: id, startedAtMs: startedAtMs ?? snapshot.nowMs }];
  });
}
