// Finds third-party PodDisruptionBudgets that select a set's members (OS-333). If there are any,
// the set gets no PDB of its own, because the API server refuses to evict a pod that two PDBs
// select.
import type { Pod, PodDisruptionBudget } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { controllerOf, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import { quorumSize } from '../../../../core/api/meta/share.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { requiredReadyCount } from '../../../../core/api/policy/required-ready-count.ts';
import { budgetSelectsLabels } from '../../../../core/workload/plan/budgets.ts';
import type { Snapshot } from '../snapshot.ts';

/** On a PDB: the name of its set, which identifies it even after `--cascade=orphan`. */
export const BUDGET_SET_ANNOTATION = 'apps.ordinal.dev/made-for';

/** True for a budget that the set controls, or that an earlier set of its name has left behind. */
export function isBudgetOf(set: AnySet, budget: PodDisruptionBudget): boolean {
  const controller = controllerOf(budget);
  if (controller) return controller.uid === uidOf(set);
  return budget.metadata.annotations?.[BUDGET_SET_ANNOTATION] === nameOf(set);
}

/**
 * True if this PDB will be deleted in favour of ours, because it belongs to another set with the
 * same selector. The set whose name sorts first keeps its PDB; otherwise both sets would delete
 * theirs.
 */
function isSuperseded(set: AnySet, budget: PodDisruptionBudget): boolean {
  const other = budget.metadata.annotations?.[BUDGET_SET_ANNOTATION] ?? '';
  return other > nameOf(set) && semanticEqual(budget.spec?.selector, set.spec?.selector);
}

type Members = Pick<Snapshot, 'set' | 'pods' | 'budgets'>;

/** The other PDBs that select a member or would select a new one, sorted by name. */
export function otherBudgets({ set, pods, budgets = [] }: Members): PodDisruptionBudget[] {
  const selectsMember = (budget: PodDisruptionBudget) =>
    budgetSelectsLabels(budget, set.spec?.template.metadata?.labels) ||
    pods.some(({ metadata }) => budgetSelectsLabels(budget, metadata.labels));
  return budgets
    .filter(
      (budget) => !isBudgetOf(set, budget) && !isSuperseded(set, budget) && selectsMember(budget),
    )
    .toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
}

export const budgetsSelectingPod = ({ metadata }: Pod, budgets: readonly PodDisruptionBudget[]) =>
  budgets.filter((budget) => budgetSelectsLabels(budget, metadata.labels));

/** Whether the PDB's status is up to date. */
const isCounted = ({ metadata, status }: PodDisruptionBudget) =>
  status !== undefined &&
  status.observedGeneration === metadata.generation &&
  findCondition(status.conditions, 'DisruptionAllowed')?.reason !== 'SyncFailed';

/**
 * How many of the `ready` members are not being evicted. It uses the PDBs' status, which records a
 * granted eviction before the pod shows it.
 *
 * For example, three members have a quorum of 2, and a drain has just been granted the eviction of
 * db-1. All three pods still look ready, so an update would take db-2 down, and leave 1. But the
 * PDB already lists db-1 in `disruptedPods`. The count is therefore 2, and the update waits.
 */
export function countNotBeingEvicted(
  ready: readonly Pod[],
  others: readonly PodDisruptionBudget[],
): number {
  const counts = others.filter(isCounted).map((budget) => {
    const { currentHealthy = 0, disruptedPods = {} } = budget.status ?? {};
    const selected = ready.filter(({ metadata }) => budgetSelectsLabels(budget, metadata.labels));
    const notEvicted = selected.filter((pod) => disruptedPods[nameOf(pod)] === undefined);
    return ready.length - selected.length + Math.min(notEvicted.length, currentHealthy);
  });
  return Math.min(ready.length, ...counts);
}

/**
 * True if a third-party PDB would allow the pod's eviction. The set then evicts the pod, to use up
 * the disruption that a concurrent drain could take. Otherwise a drain would be refused too, and
 * the set deletes the pod directly, as a StatefulSet does.
 */
export function allowsEviction(pod: Pod, others: readonly PodDisruptionBudget[]): boolean {
  const [budget, second] = budgetsSelectingPod(pod, others);
  if (!budget || second) return false;
  return isCounted(budget) && (budget.status?.disruptionsAllowed ?? 0) > 0;
}

export interface BudgetReport {
  readonly reason: 'ProtectsQuorum' | 'ProtectsLess' | 'BudgetsOverlap';
  readonly message: string;
}

/**
 * Reports how other PDBs protect the quorum. Undefined if the set uses its own PDB or needs none.
 */
export function reportOnBudgets(members: Members): BudgetReport | undefined {
  const { set, pods } = members;
  const { minAvailable, replicas = 1, template } = set.spec ?? {};
  const others = minAvailable === undefined ? [] : otherBudgets(members);
  const [first] = others;
  if (!first) return undefined;
  const crowded = pods
    .map((pod) => budgetsSelectingPod(pod, others))
    .find(({ length }) => length > 1);
  if (crowded) {
    const message = `the PodDisruptionBudgets ${crowded.map(nameOf).join(' and ')} select the same members, and a pod with more than one cannot be evicted`;
    return { reason: 'BudgetsOverlap', message };
  }
  const quorum = quorumSize(minAvailable, replicas);
  const ofAll = others.find((budget) => budgetSelectsLabels(budget, template?.metadata?.labels));
  const subject = `the set has no PodDisruptionBudget of its own, because ${nameOf(ofAll ?? first)} selects`;
  const asked = `minAvailable (${minAvailable}) requires ${quorum}`;
  const risk = 'so a drain can take the quorum';
  if (!ofAll) {
    const message = `${subject} some of its members; it does not protect the others, ${risk}`;
    return { reason: 'ProtectsLess', message };
  }
  const kept = Math.max(requiredReadyCount(ofAll, replicas), 0);
  const keeps = `${subject} its members; it keeps ${kept} of ${replicas} ready`;
  return kept >= quorum
    ? { reason: 'ProtectsQuorum', message: `${keeps}, and ${asked}` }
    : { reason: 'ProtectsLess', message: `${keeps}, but ${asked}, ${risk}` };
}
