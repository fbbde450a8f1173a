// Finds PodDisruptionBudgets that allow no eviction even while all pods are ready.
import { requiredReadyCount } from '../../../../core/api/policy/required-ready-count.ts';
import { budgetedWorkloads } from '../budgeted-workloads.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { kindAndNameOf, listText } from '../object-names.ts';

export const evictionBlocked: Rule = ({ after }) =>
  budgetedWorkloads(after).flatMap(([object, covered]): Problem[] => {
    // The manifests do not show how many pods a DaemonSet has.
    if (covered.some((workload) => workload.object.kind === 'DaemonSet')) return [];
    const pods = covered.reduce((sum, { replicas }) => sum + replicas, 0);
    if (pods === 0 || requiredReadyCount(object, pods) < pods) return [];
    const whose = listText(covered.map((workload) => kindAndNameOf(workload.object)));
    const message = `It allows no eviction of ${pods === 1 ? 'the only pod' : `the ${pods} pods`} of ${whose}, so a node drain never finishes.`;
    const how =
      'Allow one disruption with maxUnavailable: 1. A single replica needs no PodDisruptionBudget.';
    return [{ severity: 'warning', object, message, steps: [{ how }], scenarios: ['drain'] }];
  });
