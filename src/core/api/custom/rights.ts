// Declares the permissions of a program, and converts them to RBAC rules.
import type { PolicyRule } from '../generated/types.ts';
import type { ResourceDefinition, Verb } from '../resource-definition.ts';

export interface Right {
  readonly group: string;
  /** The resource name, including any subresource, such as `pods/exec`. */
  readonly resource: string;
  readonly namespaced: boolean;
  readonly verbs: readonly Verb[];
  /** The names of the objects that the permission covers. If absent, it covers all objects. */
  readonly names?: readonly string[];
}

/**
 * Declares a permission, such as `may(secrets, 'get')`, or `may([pods, 'exec'], 'get', 'create')`
 * for a subresource.
 */
export function may(
  what: ResourceDefinition | readonly [ResourceDefinition, string],
  ...verbs: [Verb, ...Verb[]]
): Right {
  const [{ group, resource, namespaced }, ...part] = 'kind' in what ? [what] : what;
  return { group, resource: [resource, ...part].join('/'), namespaced, verbs };
}

/** Returns one rule for each resource. The order does not depend on the order of the arguments. */
export function policyRules(rights: readonly Right[]): PolicyRule[] {
  const rules = new Map<string, PolicyRule>();
  for (const { group, resource, verbs, names } of rights) {
    const key = [group, resource, ...(names ?? [])].join(' ');
    rules.set(key, {
      apiGroups: [group],
      resources: [resource],
      ...(names && { resourceNames: [...names] }),
      verbs: [...new Set([...(rules.get(key)?.verbs ?? []), ...verbs])].sort(),
    });
  }
  return [...rules].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, rule]) => rule);
}
