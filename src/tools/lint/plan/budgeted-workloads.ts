// The PodDisruptionBudgets of an application, each with the workloads whose pods it selects.
import type { PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import { matchesSelector } from '../../../core/api/meta/match-selector.ts';
import { namespaceOf } from '../../../core/api/meta/object.ts';
import { append } from '../../../core/base/pure/lists.ts';
import type { Workload } from '../../catalog/plan/data/workload.ts';
import { type Application, objectsOfKind } from './application.ts';

export function budgetedWorkloads(application: Application): [PodDisruptionBudget, Workload[]][] {
  const byLabel = new Map<string, Workload[]>();
  for (const workload of application.workloads.values()) {
    for (const key of keysOf(workload.namespace, workload.labels)) append(byLabel, key, workload);
  }
  return objectsOfKind<PodDisruptionBudget>(application, 'PodDisruptionBudget').map((budget) => {
    const selector = budget.spec?.selector;
    if (!selector) return [budget, []];
    const [fewest = []] = keysOf(namespaceOf(budget), selector.matchLabels)
      .map((key) => byLabel.get(key) ?? [])
      .sort((left, right) => left.length - right.length);
    return [budget, fewest.filter(({ labels }) => matchesSelector(selector, labels))];
  });
}

const keysOf = (namespace: string, labels: Readonly<Record<string, string>> = {}) => [
  namespace,
  ...Object.entries(labels).map((label) => `${namespace} ${label.join('=')}`),
];
