// Computes a ResourceQuota's status from the objects that it counts.
import type { ResourceQuota, ResourceQuotaStatus } from '../../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { quotaEvaluator } from '../../../../core/api/quota/quota-evaluators.ts';
import { sumUsage, type CountedObjects } from '../../../../core/api/quota/sum-usage.ts';
import type { ResourceDefinition } from '../../../../core/api/resource-definition.ts';

/** The resources whose objects the quota counts. */
export function trackedResources(
  { spec }: ResourceQuota,
  resources: readonly ResourceDefinition[],
): ResourceDefinition[] {
  const names = Object.keys(spec?.hard ?? {});
  return resources.filter((resource) => {
    const evaluator = resource.namespaced ? quotaEvaluator(resource) : undefined;
    return evaluator !== undefined && names.some((name) => evaluator.tracks(name));
  });
}

/** The desired status. Undefined if no change is needed. */
export function planStatus(
  quota: ResourceQuota,
  counted: readonly CountedObjects[],
  nowMs: number,
): ResourceQuotaStatus | undefined {
  const { spec, status } = quota;
  const hard = { ...spec?.hard };
  const before = Object.entries(status?.used ?? {}).filter(([name]) => hard[name] !== undefined);
  const used = { ...Object.fromEntries(before), ...sumUsage(quota, counted, nowMs) };
  const planned = { hard, used };
  return semanticEqual(planned, { hard: status?.hard, used: status?.used }) ? undefined : planned;
}
