// Judges a node's health from its heartbeats. It uses the time at which we saw a heartbeat, because
// the node's clock may differ.
import type { Lease, Node, NodeCondition } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { formatTime, parseTime } from '../../../../core/base/pure/time.ts';

/** The state of a node that is kept between checks. */
export interface NodeHealth {
  /** The node's Ready condition, as last observed or as this controller wrote it. */
  readonly ready: NodeCondition | undefined;
  /** When we last saw a sign of life. */
  readonly seenMs: number;
  /**
   * The last observed `renewTime` of the node's Lease. The node's clock may have been set back
   * since then.
   */
  readonly renewTime: string | undefined;
}

/** How long silence is tolerated, in milliseconds. */
export interface GracePeriods {
  readonly graceMs: number;
  /** For nodes that have never reported a status. */
  readonly startupGraceMs: number;
}

export interface HealthInput extends GracePeriods {
  readonly node: Node;
  readonly lease: Lease | undefined;
  readonly known: NodeHealth | undefined;
  /** Monotonic time. */
  readonly nowMs: number;
  /** Wall-clock time. Default: `nowMs`. */
  readonly timeMs?: number;
}

export interface HealthVerdict {
  readonly health: NodeHealth;
  /** Status of Ready before this check; a node that never reported counts as Unknown. */
  readonly before: string;
  /**
   * The new status of Ready. Undefined if the node has never reported and is still within its
   * startup grace period.
   */
  readonly ready: string | undefined;
  /** The node's complete list of conditions to write; undefined if no write is needed. */
  readonly conditions: NodeCondition[] | undefined;
}

/** The conditions that the kubelet reports. Other components set NetworkUnavailable. */
const FROM_THE_NODE = ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'];

/** SS-941: after the grace period without heartbeat a node's conditions become Unknown. */
export function judgeHealth(question: HealthInput): HealthVerdict {
  const { node, nowMs, graceMs, startupGraceMs } = question;
  const ready = findCondition(node.status?.conditions, 'Ready');
  const health = noteHeartbeat(question, ready);
  const before = ready?.status ?? 'Unknown';
  const isLate = nowMs > health.seenMs + (ready === undefined ? startupGraceMs : graceMs);
  if (!isLate || ready?.status === 'Unknown') {
    return { health, before, ready: ready?.status, conditions: undefined };
  }
  const conditions = unknownConditions(node, formatTime(question.timeMs ?? nowMs));
  const written = { ...health, ready: findCondition(conditions, 'Ready') };
  return { health: written, before, ready: 'Unknown', conditions };
}

function noteHeartbeat(question: HealthInput, ready: NodeCondition | undefined): NodeHealth {
  const { lease, known, nowMs } = question;
  const renewTime = lease?.spec?.renewTime;
  const isRenewed = renewTime !== undefined && renewTime !== known?.renewTime;
  return {
    ready,
    seenMs: isRenewed ? nowMs : statusSeenMs(question, ready),
    renewTime: renewTime ?? known?.renewTime,
  };
}

function statusSeenMs(
  { node, known, nowMs, timeMs = nowMs }: HealthInput,
  ready: NodeCondition | undefined,
): number {
  if (known === undefined) {
    const createdMs = parseTime(node.metadata.creationTimestamp) ?? timeMs;
    return ready === undefined ? nowMs - Math.max(timeMs - createdMs, 0) : nowMs;
  }
  const isSameBeat = known.ready?.lastHeartbeatTime === ready?.lastHeartbeatTime;
  const isSameKind = (known.ready === undefined) === (ready === undefined);
  return isSameBeat && isSameKind ? known.seenMs : nowMs;
}

/** The conditions of a node that has stopped reporting. */
export function unknownConditions({ metadata, status }: Node, now: string): NodeCondition[] {
  const conditions = (status?.conditions ?? []).map((condition): NodeCondition => {
    const { type } = condition;
    if (!FROM_THE_NODE.includes(type) || condition.status === 'Unknown') return condition;
    return {
      ...condition,
      status: 'Unknown',
      reason: 'NodeStatusUnknown',
      message: 'Kubelet stopped posting node status.',
      lastTransitionTime: now,
    };
  });
  const missing = FROM_THE_NODE.filter((type) => findCondition(conditions, type) === undefined);
  const never = missing.map((type): NodeCondition => ({
    type,
    status: 'Unknown',
    reason: 'NodeStatusNeverUpdated',
    message: 'Kubelet never posted node status.',
    lastHeartbeatTime: metadata.creationTimestamp,
    lastTransitionTime: now,
  }));
  return [...conditions, ...never];
}
