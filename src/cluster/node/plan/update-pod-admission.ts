// Decides whether a pod may run on this node, for how long, and with which resources.
import type { Pod, PodStatus } from '../../../core/api/generated/types.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import type { PodFailure } from './pod-snapshot.ts';
import { allocationOf, withAllocation, type ResourceAllocation } from './resize.ts';

export interface PodAdmission {
  /** True once admission has run, whatever its result. */
  readonly admitted: boolean;
  /** Why the node has failed the whole pod, if it has. */
  readonly verdict: PodFailure | undefined;
  /** Resources by container. */
  readonly allocation: ResourceAllocation;
  /** Why a requested resize has not been granted. */
  readonly resizePending: PodFailure | undefined;
}

export interface PodAdmissionInput {
  /** The pod as stored in the API. */
  readonly pod: Pod;
  /** Its last reported status. */
  readonly status: PodStatus;
  /** Its object was deleted from the API. */
  readonly gone: boolean;
  /** Whether none of the pod's containers will run again. */
  readonly finished: boolean;
  /** Wall-clock time. */
  readonly nowMs: number;
  /**
   * Checks whether the pod fits beside the node's other pods. Returns the reason if it does not.
   */
  readonly admit: (pod: Pod) => PodFailure | undefined;
  /** Checks whether the pod's new resources fit. Returns the reason if they do not. */
  readonly admitResize: (pod: Pod) => PodFailure | undefined;
}

/** An event about the pod. */
export interface PodEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

export interface PodAdmissionUpdate {
  readonly grant: PodAdmission;
  readonly told: readonly PodEvent[];
}

/** When the pod runs out of spec.activeDeadlineSeconds, in milliseconds since the epoch. */
export function deadlineOf(pod: Pod): number | undefined {
  const seconds = pod.spec?.activeDeadlineSeconds;
  const startMs = parseTime(pod.status?.startTime);
  if (seconds === undefined || startMs === undefined) return undefined;
  return startMs + seconds * 1000;
}

/** Computes the pod's next grant, and the events that report what changed. */
export function updatePodAdmission(
  before: PodAdmission,
  view: PodAdmissionInput,
): PodAdmissionUpdate {
  const judged = judge(before, view);
  const resized = allocate(judged.grant, view);
  return { grant: resized.grant, told: [...judged.told, ...resized.told] };
}

/** Fails pods that are not admitted or have exceeded their deadline. */
function judge(before: PodAdmission, view: PodAdmissionInput): PodAdmissionUpdate {
  const { pod, status, gone, finished, nowMs } = view;
  const { phase } = pod.status ?? {};
  const isOver = phase === 'Failed' || phase === 'Succeeded' || gone;
  if (isOver || pod.metadata.deletionTimestamp !== undefined || before.verdict !== undefined) {
    return { grant: before, told: [] };
  }
  const refusal = before.admitted ? undefined : view.admit(pod);
  const told: PodEvent[] = refusal ? [warning(refusal.reason, refusal.message)] : [];
  const grant = { ...before, admitted: true, verdict: refusal };
  const deadlineMs = deadlineOf({ ...pod, status });
  if (deadlineMs === undefined || nowMs < deadlineMs || finished) return { grant, told };
  const message = 'Pod was active on the node longer than the specified deadline';
  const verdict = { reason: 'DeadlineExceeded', message };
  return { grant: { ...grant, verdict }, told: [...told, { type: 'Normal', ...verdict }] };
}

/** Grants the resources that the pod asks for now, unless they do not fit. */
function allocate(
  before: PodAdmission,
  { pod, admitResize }: PodAdmissionInput,
): PodAdmissionUpdate {
  const isResized = withAllocation(pod, before.allocation) !== pod;
  const resizePending = isResized ? admitResize(pod) : undefined;
  if (!resizePending) {
    return { grant: { ...before, resizePending, allocation: allocationOf(pod) }, told: [] };
  }
  const { reason, message } = resizePending;
  const isNew = reason !== before.resizePending?.reason;
  const text = `Pod resize ${reason}: ${message}`;
  return {
    grant: { ...before, resizePending },
    told: isNew ? [warning(`Resize${reason}`, text)] : [],
  };
}

const warning = (reason: string, message: string): PodEvent => ({
  type: 'Warning',
  reason,
  message,
});
