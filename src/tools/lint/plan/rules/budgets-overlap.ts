// Finds pods that several PodDisruptionBudgets select, and budgets that take the place of an
// OrdinalSet's own and protect less (OS-333).
import type { PodDisruptionBudget } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { quorumSize } from '../../../../core/api/meta/share.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { requiredReadyCount } from '../../../../core/api/policy/required-ready-count.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import type { Workload } from '../../../catalog/plan/data/workload.ts';
import { budgetedWorkloads } from '../budgeted-workloads.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { listText } from '../object-names.ts';

export const budgetsOverlap: Rule = ({ after }) => {
  const byWorkload = new Map<Workload, PodDisruptionBudget[]>();
  for (const [budget, covered] of budgetedWorkloads(after)) {
    for (const workload of covered) append(byWorkload, workload, budget);
  }
  return [...byWorkload].flatMap(([workload, budgets]) => {
    const [only, second] = budgets;
    if (!only || workload.replicas === 0) return [];
    return second ? overlap(workload, budgets) : weakerThanQuorum(workload, only);
  });
};

function overlap({ object }: Workload, budgets: readonly PodDisruptionBudget[]): Problem[] {
  const message = `The PodDisruptionBudgets ${listText(budgets.map(nameOf))} select its pods. The API server evicts no pod that has more than one, so a node drain fails.`;
  const how = 'Keep only one of them, or change their selectors so that no pod has two.';
  return [{ severity: 'warning', object, message, steps: [{ how }], scenarios: ['drain'] }];
}

function weakerThanQuorum({ object, replicas }: Workload, budget: PodDisruptionBudget): Problem[] {
  const asked = object.kind === 'OrdinalSet' ? (object as AnySet).spec?.minAvailable : undefined;
  // The set's own PDB is not judged, because the controller adjusts it at run time for members that
  // are being removed, and gives the leader a separate PDB.
  const isOwn = budget.metadata.annotations?.['apps.ordinal.dev/made-for'] === nameOf(object);
  if (asked === undefined || isOwn) return [];
  const quorum = quorumSize(asked, replicas);
  const kept = Math.max(requiredReadyCount(budget, replicas), 0);
  if (!(kept < quorum)) return [];
  const message = `The PodDisruptionBudget ${nameOf(budget)} selects its pods, so the set creates none of its own. That budget keeps ${kept} of ${replicas} pods ready, but minAvailable requires ${quorum}, so a node drain can take the quorum.`;
  const how = `Remove the PodDisruptionBudget ${nameOf(budget)}, or give it minAvailable: ${quorum}.`;
  return [{ severity: 'warning', object, message, steps: [{ how }], scenarios: ['drain'] }];
}
