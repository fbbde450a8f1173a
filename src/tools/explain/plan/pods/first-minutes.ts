// Whether a container may still be preparing its data, which the deletion of its pod would
// interrupt. Entry points do not repeat their init scripts.
import type { ContainerStatus, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import type { ClusterFacts } from '../facts.ts';
import { hasEndedWithNode } from './explain-crash.ts';

const FIRST_MINUTES_MS = 120_000;
/** A kubelet may write a pod's first conditions just after it has started the container. */
const FIRST_STATUS_MS = 2000;

/** True if the container has begun to run a short while ago, and has neither worked nor crashed. */
export function isInFirstMinutes(pod: Pod, status: ContainerStatus, facts: ClusterFacts): boolean {
  const startedMs = parseTime(status.state?.running?.startedAt);
  if (facts.isOverdue || startedMs === undefined || hasCrashed(pod, status)) return false;
  const ready = findCondition(pod.status?.conditions, 'ContainersReady');
  const wasReady = (parseTime(ready?.lastTransitionTime) ?? 0) > startedMs + FIRST_STATUS_MS;
  return !wasReady && facts.nowMs - startedMs < FIRST_MINUTES_MS;
}

const hasCrashed = (pod: Pod, { lastState }: ContainerStatus) =>
  lastState?.terminated !== undefined && !hasEndedWithNode(pod, lastState.terminated);

/** The facts for an explanation that gives no container more time. */
export const overdue = (facts: ClusterFacts): ClusterFacts => ({ ...facts, isOverdue: true });
