// The scopes of a quota: which objects it is about.
import type { ResourceQuota, ScopedResourceSelectorRequirement } from '../generated/types.ts';
import type { KubernetesObject } from '../meta/object.ts';
import type { QuotaEvaluator } from './quota-evaluator.ts';

/** Merges `scopes` and `scopeSelector` into one list of requirements. */
function scopesOf({ spec }: ResourceQuota): ScopedResourceSelectorRequirement[] {
  const plain = (spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' }));
  return [...plain, ...(spec?.scopeSelector?.matchExpressions ?? [])];
}

/** True if the object matches all scopes of the quota. */
export function inScopesOf(
  quota: ResourceQuota,
  object: KubernetesObject,
  evaluator: QuotaEvaluator,
): boolean {
  return scopesOf(quota).every((scope) => evaluator.inScope(object, scope));
}

/** True if the value satisfies the scope requirement. Undefined stands for an absent value. */
export function matchesScopeValue(
  { operator, values = [] }: ScopedResourceSelectorRequirement,
  value: string | undefined,
): boolean {
  switch (operator) {
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    case 'In':
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
    default:
      return false;
  }
}
