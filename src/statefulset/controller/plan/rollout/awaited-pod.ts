// The pod that a rollout waits for, in the message of the condition `Progressing` (OS-330). The
// message only describes a plan: no decision depends on it.
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet, AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { problemOf } from '../../../../core/workload/plan/pod-health.ts';
import type { Action, Plan, Snapshot, Wait } from '../snapshot.ts';
import type { GateName } from '../waits/gates.ts';
import { podWait } from '../waits/waits.ts';

/**
 * A change of only the message is written to the status once the rollout has made no progress for
 * this long.
 */
const QUIET_MS = 10_000;

/**
 * The plan with the awaited pod in its status, if an update is running or has passed its deadline.
 */
export function withAwaitedPod(snapshot: Snapshot, plan: Plan): Plan {
  const progress = findCondition(plan.status.conditions, 'Progressing');
  if (progress?.reason !== 'Updating' && progress?.reason !== 'ProgressDeadlineExceeded') {
    return plan;
  }
  const awaited = `waiting for ${awaitedBy(snapshot, plan)}`;
  const message = progress.message === undefined ? awaited : `${progress.message}: ${awaited}`;
  return { ...plan, status: withMessage(plan.status, message) };
}

/**
 * Returns `status` with the stored `Progressing` message in place of its own, if both have the
 * reason `Updating`.
 */
export function withStoredMessage(set: AnySet, status: AnySetStatus): AnySetStatus {
  const stored = findCondition(set.status?.conditions, 'Progressing');
  const next = findCondition(status.conditions, 'Progressing');
  const isUpdating = stored?.reason === 'Updating' && next?.reason === 'Updating';
  return isUpdating && stored.message !== next.message
    ? withMessage(status, stored.message)
    : status;
}

/**
 * How long to delay a status write in which only the message has changed, so that it can be
 * combined with another change.
 */
export function messageDelayMs(status: AnySetStatus, nowMs: number): number {
  const sinceMs = parseTime(findCondition(status.conditions, 'Progressing')?.lastUpdateTime);
  return sinceMs === undefined ? 0 : Math.min(QUIET_MS, sinceMs + QUIET_MS - nowMs);
}

function withMessage(status: AnySetStatus, message: string | undefined): AnySetStatus {
  const conditions = status.conditions?.map((condition) => {
    if (condition.type !== 'Progressing') return condition;
    const { message: _replaced, ...rest } = condition;
    return message === undefined ? rest : { ...rest, message };
  });
  return { ...status, conditions };
}

/**
 * The message for each gate that is a root cause. The other gates only mean that a pod waits for
 * another pod.
 */
const CAUSES: Partial<Record<GateName, (object: string, target: string) => string>> = {
  MemberJoins: (pod) => `hooks.join to succeed in ${pod}`,
  MemberLeaves: (pod) => `hooks.leave to succeed in ${pod}`,
  LeaveNeedsPod: (pod) => `${pod} to run again for hooks.leave`,
  MemberVerifies: (pod) => `hooks.verify to succeed in ${pod}`,
  LeaderHandsOver: (pod) => `hooks.handOver to succeed in ${pod}`,
  HookRefused: (pod) => `you to delete ${pod}, in which hooks cannot run`,
  HeirMissing: (pod) => `a ready member that can take over from the leader, ${pod}`,
  LeaderBroken: (pod) => `another member to take over from the unhealthy leader, ${pod}`,
  ReturnNeedsLeader: (pod) => `a ready leader, so that ${pod} can return with new PVCs`,
  MemberResizes: (pod) => `${pod} to be resized in place`,
  VolumeGrows: (claim) => `${claim} to be expanded`,
  VolumeMigrates: (pod) => `the data of ${pod} to be copied to the new storage class`,
  ClaimStale: (pod, claim) => `${claim} to be deleted before ${pod} is created`,
  ClaimTerminating: (pod, claim) => `${claim} to be deleted before ${pod} is created`,
  QuorumNeeded: (pod) => `the PodDisruptionBudget (minAvailable) to allow the eviction of ${pod}`,
};

/** Converts an object reference such as `Pod/web-0` to `pod web-0`. */
const displayNameOf = (object: string) =>
  object.replace('Pod/', 'pod ').replace('PersistentVolumeClaim/', 'PVC ');

function awaitedBy(snapshot: Snapshot, { waits, stages }: Plan): string {
  const cause = waits.find(({ gate }) => gate in CAUSES);
  const ofCause =
    cause &&
    CAUSES[cause.gate]?.(displayNameOf(cause.object), displayNameOf(cause.waitsFor.object));
  if (ofCause !== undefined) return ofCause;
  for (const { tasks } of stages) {
    const awaited = tasks[0]?.actions[0] && ofAction(tasks[0].actions[0]);
    if (awaited !== undefined) return awaited;
  }
  return ofUnavailablePod(snapshot, waits) ?? 'the pods to be updated and become available';
}

function ofAction(action: Action): string | undefined {
  if (action.type === 'create-pod') return `pod ${nameOf(action.pod)} to be created`;
  if (action.type === 'resize-pod') return `pod ${nameOf(action.pod)} to be resized in place`;
  return action.type === 'delete-pod' ? `pod ${action.name} to terminate` : undefined;
}

/** Describes the pod that other pods wait for, or else the first unavailable pod. */
function ofUnavailablePod(snapshot: Snapshot, waits: readonly Wait[]): string | undefined {
  const target = waits.find(({ waitsFor }) => waitsFor.object.startsWith('Pod/'))?.waitsFor.object;
  const name = target?.slice('Pod/'.length);
  const pod = snapshot.pods.find((candidate) =>
    name === undefined ? podWait(snapshot, candidate) : nameOf(candidate) === name,
  );
  if (!pod) return name === undefined ? undefined : `pod ${name} to be created`;
  const subject = `pod ${nameOf(pod)}`;
  const gate = podWait(snapshot, pod)?.gate;
  if (gate === undefined) return `${subject} to be updated`;
  if (gate === 'PodTerminating' || gate === 'PodTerminal') return `${subject} to terminate`;
  if (gate === 'PodNotAvailable') return `${subject} to stay ready for minReadySeconds`;
  const problem = problemOf(pod);
  return `${subject} to become ready${problem === undefined ? '' : ` (${problem})`}`;
}
