// Reconciles the default roles and bindings as upstream does: adds what is missing, keeps an
// administrator's additions, and skips objects with autoupdate=false.
import type {
  ClusterRole,
  ClusterRoleBinding,
  ObjectMeta,
  PolicyRule,
  RbacSubject,
  Role,
  RoleBinding,
} from '../../../core/api/generated/types.ts';
import { jsonEqual, semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { uncoveredRules } from '../../../core/api/rbac/policy-rule.ts';
import { AUTO_UPDATE } from './default-policy.ts';

/**
 * Returns the stored role with the missing parts of the default role added, or undefined if nothing
 * is missing.
 */
export function reconciledRole<T extends Role | ClusterRole>(
  stored: T,
  expected: T,
): T | undefined {
  const result = withMetadata(stored, expected);
  const gathers = 'aggregationRule' in expected && expected.aggregationRule;
  if (gathers) {
    const own = (stored as ClusterRole).aggregationRule?.clusterRoleSelectors ?? [];
    const lacking = (gathers.clusterRoleSelectors ?? []).filter(
      (selector) => !own.some((other) => semanticEqual(other, selector)),
    );
    const clusterRoleSelectors = [...own, ...lacking];
    if (lacking.length > 0) Object.assign(result, { aggregationRule: { clusterRoleSelectors } });
  } else {
    const lacking = lackingRules(stored.rules ?? [], expected.rules ?? []);
    if (lacking.length > 0) result.rules = [...(stored.rules ?? []), ...lacking];
  }
  return unlessEqual(stored, result);
}

/**
 * Returns the stored binding with the missing default subjects added, or undefined if nothing is
 * missing. A binding that now refers to another role is left unchanged, because an administrator
 * has replaced it.
 */
export function reconciledBinding<T extends RoleBinding | ClusterRoleBinding>(
  stored: T,
  expected: T,
): T | undefined {
  if (!semanticEqual(stored.roleRef, expected.roleRef)) return undefined;
  const result = withMetadata(stored, expected);
  const own = stored.subjects ?? [];
  const lacking = (expected.subjects ?? []).filter(
    (subject) => !own.some((other) => sameSubject(other, subject)),
  );
  if (lacking.length > 0) result.subjects = [...own, ...lacking];
  return unlessEqual(stored, result);
}

/**
 * The expected rules that the stored rules do not cover. Unchanged rules take a fast path, because
 * this runs at every start.
 */
function lackingRules(stored: readonly PolicyRule[], expected: readonly PolicyRule[]) {
  return jsonEqual(stored, expected) ? [] : uncoveredRules(stored, expected);
}

function sameSubject(a: RbacSubject, b: RbacSubject): boolean {
  return a.kind === b.kind && a.name === b.name && (a.namespace ?? '') === (b.namespace ?? '');
}

/** A copy of `stored` with the missing labels and annotations of `expected` added. */
function withMetadata<T extends { metadata: ObjectMeta }>(stored: T, expected: T): T {
  const labels = { ...expected.metadata.labels, ...stored.metadata.labels };
  const annotations = { ...expected.metadata.annotations, ...stored.metadata.annotations };
  return { ...stored, metadata: { ...stored.metadata, labels, annotations } };
}

function unlessEqual<T extends { metadata: ObjectMeta }>(stored: T, result: T): T | undefined {
  const isProtected = stored.metadata.annotations?.[AUTO_UPDATE] === 'false';
  return isProtected || jsonEqual(stored, result) ? undefined : result;
}
