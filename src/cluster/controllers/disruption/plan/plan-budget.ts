// Computes the healthy, desired and disruptable pod counts of a PodDisruptionBudget (SS-967).
import type { Condition, Pod, PodDisruptionBudget } from '../../../../core/api/generated/types.ts';
import {
  findCondition,
  isConditionTrue,
  setCondition,
} from '../../../../core/api/meta/conditions.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { resolveIntOrPercent } from '../../../../core/api/meta/share.ts';
import { formatTime, isFutureTime, parseTime } from '../../../../core/base/pure/time.ts';

export type BudgetStatus = NonNullable<PodDisruptionBudget['status']>;

/** A granted eviction is forgotten if its pod still exists after this time. */
const DISRUPTION_TIMEOUT_MS = 120_000;

export interface BudgetInput {
  readonly budget: PodDisruptionBudget;
  /** The pods that the PDB selects. */
  readonly pods: readonly Pod[];
  /** Sum of the replicas of the pods' controllers; unused unless `needsScale` is true. */
  readonly scale: number;
  readonly nowMs: number;
}

export interface BudgetPlan {
  /** The new status; undefined if it is unchanged. */
  readonly status: BudgetStatus | undefined;
  /** Pods that were to be evicted and are still there. */
  readonly notDeleted: readonly Pod[];
  /** The time at which the oldest granted eviction expires, in milliseconds. */
  readonly recheckAtMs: number | undefined;
}

/**
 * Whether the PDB needs the replica counts of its pods' controllers. An integer `minAvailable`
 * needs only the matching pods.
 */
export function needsScale({ spec }: PodDisruptionBudget): boolean {
  return spec?.maxUnavailable !== undefined || typeof spec?.minAvailable === 'string';
}

/** SS-967: the status of a budget. */
export function planBudget(question: BudgetInput): BudgetPlan {
  const { budget, pods, nowMs } = question;
  const { disruptedPods, notDeleted, recheckAtMs } = disruptions(question);
  const currentHealthy = pods.filter(
    (pod) => isWell(pod) && disruptedPods[nameOf(pod)] === undefined,
  ).length;
  const { expectedPods, desiredHealthy } = wanted(question);
  const spare = expectedPods > 0 ? currentHealthy - desiredHealthy : 0;
  const status: BudgetStatus = {
    currentHealthy,
    desiredHealthy,
    expectedPods,
    disruptionsAllowed: Math.max(spare, 0),
    disruptedPods,
    observedGeneration: budget.metadata.generation,
  };
  const conditions = withAllowed(budget, status, formatTime(nowMs));
  const next = { ...status, conditions };
  const isSame = semanticEqual(withDefaults(budget.status), next);
  return { status: isSame ? undefined : next, notDeleted, recheckAtMs };
}

/**
 * The status of a PDB whose pod counts cannot be computed. It blocks all evictions until a later
 * sync succeeds.
 */
export function failedStatus(
  { status }: PodDisruptionBudget,
  { message, nowMs }: { message: string; nowMs: number },
): BudgetStatus {
  const condition: Omit<Condition, 'lastTransitionTime'> = {
    type: 'DisruptionAllowed',
    status: 'False',
    reason: 'SyncFailed',
    message,
    observedGeneration: status?.observedGeneration,
  };
  const conditions = [...setCondition(status?.conditions, condition, formatTime(nowMs))];
  return { ...status, disruptionsAllowed: 0, conditions };
}

function isWell(pod: Pod): boolean {
  return !isTerminating(pod) && isConditionTrue(pod.status?.conditions, 'Ready');
}

function wanted({ budget, pods, scale }: BudgetInput): {
  expectedPods: number;
  desiredHealthy: number;
} {
  const { maxUnavailable, minAvailable } = budget.spec ?? {};
  if (maxUnavailable !== undefined) {
    const desiredHealthy = Math.max(scale - resolveIntOrPercent(maxUnavailable, scale, 'up'), 0);
    return { expectedPods: scale, desiredHealthy };
  }
  if (minAvailable === undefined) return { expectedPods: 0, desiredHealthy: 0 };
  const expectedPods = typeof minAvailable === 'string' ? scale : pods.length;
  return { expectedPods, desiredHealthy: resolveIntOrPercent(minAvailable, expectedPods, 'up') };
}

/** The granted evictions that are still to happen. */
function disruptions({ budget, pods, nowMs }: BudgetInput): {
  disruptedPods: Record<string, string>;
  notDeleted: Pod[];
  recheckAtMs: number | undefined;
} {
  const granted = budget.status?.disruptedPods ?? {};
  const open = pods.flatMap((pod) => {
    const grantedMs = parseTime(granted[nameOf(pod)]);
    if (grantedMs === undefined || isTerminating(pod)) return [];
    const isOver = isFutureTime(grantedMs, nowMs);
    return [{ pod, timeoutMs: isOver ? nowMs : grantedMs + DISRUPTION_TIMEOUT_MS }];
  });
  const waiting = open.filter(({ timeoutMs }) => timeoutMs > nowMs);
  return {
    disruptedPods: Object.fromEntries(
      waiting.map(({ pod }) => [nameOf(pod), granted[nameOf(pod)] ?? '']),
    ),
    notDeleted: open.filter(({ timeoutMs }) => timeoutMs <= nowMs).map(({ pod }) => pod),
    recheckAtMs:
      waiting.length === 0 ? undefined : Math.min(...waiting.map(({ timeoutMs }) => timeoutMs)),
  };
}

function withAllowed(
  { status: previous }: PodDisruptionBudget,
  { disruptionsAllowed = 0, observedGeneration }: BudgetStatus,
  now: string,
): Condition[] {
  const isAllowed = disruptionsAllowed > 0;
  const known = findCondition(previous?.conditions, 'DisruptionAllowed');
  const condition: Omit<Condition, 'lastTransitionTime'> = {
    type: 'DisruptionAllowed',
    status: isAllowed ? 'True' : 'False',
    reason: isAllowed ? 'SufficientPods' : 'InsufficientPods',
    message: '',
    observedGeneration,
  };
  const isSame =
    known?.status === condition.status && known.observedGeneration === observedGeneration;
  const conditions = previous?.conditions ?? [];
  return isSame ? conditions : [...setCondition(conditions, condition, now)];
}

/** Fills in an empty `disruptedPods`, which the API omits. */
function withDefaults(status: PodDisruptionBudget['status']): object {
  return { disruptedPods: {}, ...status };
}
