// Fencing ensures that at most one pod writes for an ordinal at any time (OS-601 … OS-604). The
// sidecar `ordinal guard` holds a Lease named after the pod, and kills the other containers when it
// cannot renew the Lease. A pod on a lost node may therefore be replaced once its Lease has
// expired.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import type { EngineOptions, Plan, Snapshot, PlanStage } from '../snapshot.ts';
import { addGuard, fencedSecondsOf } from './guard-container.ts';

/**
 * The default Lease duration. It is longer than a restart of the API server takes, but it is also
 * how long a lost member stays unavailable.
 */
const LEASE_SECONDS = 30;

const isFenced = ({ spec }: AnySet) => spec?.fencing !== undefined;

/** Adds the guard sidecar to the pod if the set is fenced. */
export function withGuard({ set, options }: Pick<Snapshot, 'set' | 'options'>, pod: Pod): Pod {
  if (!isFenced(set) || !pod.spec || !options.guard) return pod;
  const seconds = set.spec?.fencing?.leaseDurationSeconds ?? LEASE_SECONDS;
  return { ...pod, spec: addGuard(pod.spec, options.guard, seconds) };
}

/** Why the set's fencing is not possible here. Empty if it is possible or not requested. */
export function guardFaults(set: AnySet, { guard }: EngineOptions): string[] {
  if (!isFenced(set) || guard !== undefined) return [];
  return ['spec.fencing: Forbidden: this controller has no guard image (--guard-image)'];
}

/**
 * Adds tasks that release the fenced pods which are past their grace period, because their kubelet
 * may be unable to confirm that they have stopped.
 */
export function withOverduePodReleases({ set, pods, nowMs }: Snapshot, decided: Plan): Plan {
  if (!isFenced(set)) return decided;
  const stopsItself = (pod: Pod) => fencedSecondsOf(pod) !== undefined;
  const going = pods.filter((pod) => isTerminating(pod) && stopsItself(pod));
  if (going.length === 0) return decided;
  const endMs = (pod: Pod) => parseTime(pod.metadata.deletionTimestamp) ?? Infinity;
  const tasks = going
    .filter((pod) => endMs(pod) <= nowMs)
    .map((pod) => ({
      ordinal: ordinalOf(pod),
      actions: [{ type: 'release-pod' as const, pod, leaseSeconds: fencedSecondsOf(pod)! }],
    }));
  const laterMs = going.map(endMs).filter((ms) => ms > nowMs);
  const dueAtMs = Math.min(decided.dueAtMs ?? Infinity, ...laterMs);
  const stage: PlanStage = { step: 'overdue', order: 'serial', tasks };
  return {
    ...decided,
    stages: tasks.length > 0 ? [stage, ...decided.stages] : decided.stages,
    ...(dueAtMs === Infinity ? {} : { dueAtMs }),
  };
}
