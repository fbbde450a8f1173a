// The rules of a ClusterRole that aggregates other roles by their labels.
import type { ClusterRole, PolicyRule } from '../../../../core/api/generated/types.ts';
import { compareBytewise } from '../../../../core/api/meta/canonical-json.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';

/** The distinct aggregated rules; undefined if the role does not aggregate or is up to date. */
export function aggregateClusterRoleRules(
  role: ClusterRole,
  all: readonly ClusterRole[],
): PolicyRule[] | undefined {
  if (!role.aggregationRule) return undefined;
  const others = all
    .filter((other) => nameOf(other) !== nameOf(role))
    .toSorted((a, b) => compareBytewise(nameOf(a), nameOf(b)));
  const gathered = new Map<string, PolicyRule>();
  for (const labelSelector of role.aggregationRule.clusterRoleSelectors ?? []) {
    const selector = selectorFromObject(labelSelector);
    const chosen = others.filter(({ metadata }) => matches(selector, metadata.labels));
    for (const rule of chosen.flatMap((other) => other.rules ?? [])) {
      const key = ruleKey(rule);
      if (!gathered.has(key)) gathered.set(key, rule);
    }
  }
  const rules = [...gathered.values()];
  return semanticEqual(rules, role.rules ?? []) ? undefined : rules;
}

/** A key that is equal for equal rules. An empty list equals a missing one. */
function ruleKey({ verbs, apiGroups, resources, resourceNames, nonResourceURLs }: PolicyRule) {
  const lists = [verbs, apiGroups, resources, resourceNames, nonResourceURLs];
  return JSON.stringify(lists.map((list) => list ?? []));
}
