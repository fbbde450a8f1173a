// Finds PodDisruptionBudgets that allow no eviction even while all pods are ready.
import type { PodDisruptionBudget } from '../../../../core/api/generated/types.ts';
import { matchesSelector } from '../../../../core/api/meta/match-selector.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import { append, objectsOfKind } from '../application.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { labelOf, listText } from '../object-names.ts';
import type { Workload } from '../workload.ts';

export const evictionBlocked: Rule = ({ after }) => {
  const byLabel = new Map<string, Workload[]>();
  for (const workload of after.workloads.values()) {
    for (const key of keysOf(workload.namespace, workload.labels)) append(byLabel, key, workload);
  }
  const budgets = objectsOfKind<PodDisruptionBudget>(after, 'PodDisruptionBudget');
  return budgets.flatMap((object): Problem[] => {
    const selector = object.spec?.selector;
    if (!selector) return [];
    const [fewest = []] = keysOf(namespaceOf(object), selector.matchLabels)
      .map((key) => byLabel.get(key) ?? [])
      .sort((left, right) => left.length - right.length);
    const covered = fewest.filter(({ labels }) => matchesSelector(selector, labels));
    // The number of these pods is not in the manifests.
    if (covered.some((one) => one.object.kind === 'DaemonSet')) return [];
    const pods = covered.reduce((sum, { replicas }) => sum + replicas, 0);
    if (pods === 0 || allowedEvictions(object, pods) > 0) return [];
    const whose = listText(covered.map((one) => labelOf(one.object)));
    const message = `It allows no eviction of ${pods === 1 ? 'the only pod' : `the ${pods} pods`} of ${whose}, so a node drain never finishes.`;
    const how =
      'Allow one disruption with maxUnavailable: 1. A single replica needs no PodDisruptionBudget.';
    return [{ severity: 'warning', object, message, steps: [{ how }], scenarios: ['drain'] }];
  });
};

const keysOf = (namespace: string, labels: Readonly<Record<string, string>> = {}) => [
  namespace,
  ...Object.entries(labels).map((label) => `${namespace} ${label.join('=')}`),
];

function allowedEvictions({ spec = {} }: PodDisruptionBudget, pods: number): number {
  const count = (value: string | number) =>
    typeof value === 'number' ? value : Math.ceil((Number.parseInt(value) * pods) / 100);
  const { maxUnavailable, minAvailable = 0 } = spec;
  return maxUnavailable === undefined ? pods - count(minAvailable) : count(maxUnavailable);
}
