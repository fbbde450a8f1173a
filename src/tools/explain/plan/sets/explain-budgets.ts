// PodDisruptionBudgets that select the same pods, or that take the place of a set's own (OS-333).
import type { Pod, PodDisruptionBudget } from '../../../../core/api/generated/types.ts';
import { controllerOf, nameOf } from '../../../../core/api/meta/object.ts';
import { isBudgetOfMove } from '../../../../core/api/ordinal/move-record.ts';
import { asWarning } from '../../../../core/base/pure/concern.ts';
import {
  budgetsSelectingPod,
  otherBudgets,
  reportOnBudgets,
} from '../../../../statefulset/controller/plan/membership/other-budgets.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { kubectl } from '../command.ts';
import { makeReason, type Note, type Reason } from '../reason.ts';

/**
 * Whether this is the second PDB that `ordinal move` creates on purpose to block drains. The move
 * removes it again.
 */
function overlapOn(pod: Pod, budgets: readonly PodDisruptionBudget[]): PodDisruptionBudget[] {
  const found = budgetsSelectingPod(pod, budgets).filter((budget) => !isBudgetOfMove(budget));
  return found.length > 1 ? found : [];
}

const overlapText = (budgets: readonly PodDisruptionBudget[], pod: string) =>
  `the PodDisruptionBudgets ${budgets.map(nameOf).join(' and ')} select ${pod}, and the API server evicts no pod that has more than one`;

/** Explains why overlapping PDBs block the eviction of a pod on a cordoned node. */
export function explainOverlappingBudgets(
  pod: Pod,
  budgets: readonly PodDisruptionBudget[] = [],
): Reason | undefined {
  const found = overlapOn(pod, budgets);
  const allowed = ({ status }: PodDisruptionBudget) => status?.disruptionsAllowed ?? 0;
  const [strictest, ...others] = found.toSorted((a, b) => allowed(a) - allowed(b));
  if (!strictest) return undefined;
  const message = `its node ${pod.spec?.nodeName} is cordoned, but ${overlapText(found, 'it')}`;
  if (found.some((budget) => controllerOf(budget)?.kind === 'OrdinalSet')) {
    const opens =
      "wait for the OrdinalSet to delete its own; if it does not, update Ordinal's controller";
    return makeReason('BudgetsOverlap', { message, opens });
  }
  return makeReason('BudgetsOverlap', {
    message,
    opens: `keep only one, also in your manifests. To keep ${nameOf(strictest)}:`,
    commands: others.map((budget) => kubectl('delete', budget)),
  });
}

/** Notes on a set's PDBs, for `why` and `plan`. */
export function notesOnBudgets(members: Pick<Snapshot, 'set' | 'pods' | 'budgets'>): Note[] {
  const budgets = members.budgets?.filter((budget) => !isBudgetOfMove(budget)) ?? [];
  const report = reportOnBudgets({ ...members, budgets });
  if (report?.reason === 'ProtectsQuorum') return [report.message];
  if (report?.reason === 'ProtectsLess') {
    return [
      asWarning('weaker-budget', `${report.message}. Make that budget stricter, or delete it.`),
    ];
  }
  return notesOnOverlap(members.pods, otherBudgets({ ...members, budgets }));
}

export function notesOnOverlap(
  pods: readonly Pod[],
  budgets: readonly PodDisruptionBudget[],
): Note[] {
  const pod =
    budgets.length > 1 && pods.find((candidate) => overlapOn(candidate, budgets).length > 0);
  if (!pod) return [];
  const text = overlapText(overlapOn(pod, budgets), nameOf(pod));
  return [
    asWarning('overlapping-budgets', `${text}, so a node drain fails. Keep only one of them.`),
  ];
}
