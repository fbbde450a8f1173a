// Checks cross-namespace references against ReferenceGrants.
import { GATEWAY_GROUP } from '../../../../core/api/gateway/gateway-resources.ts';
import { namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { RoutingLookups, NamespacedName, RoutingProblem } from './routing-lookups.ts';

/**
 * Returns the problem if `from` may not refer to `to`, an object of the core group. Undefined if
 * the reference is permitted.
 */
export function whyNotPermitted(
  from: KubernetesObject,
  to: NamespacedName & { readonly kind: string },
  facts: RoutingLookups,
): RoutingProblem | undefined {
  const namespace = namespaceOf(from);
  if (namespace === to.namespace) return undefined;
  const isGranted = facts
    .grants(to.namespace)
    .some(
      ({ spec }) =>
        spec.from.some(
          (reference) =>
            reference.group === GATEWAY_GROUP &&
            reference.kind === from.kind &&
            reference.namespace === namespace,
        ) &&
        spec.to.some(
          (reference) =>
            reference.group === '' &&
            reference.kind === to.kind &&
            (reference.name ?? to.name) === to.name,
        ),
    );
  const message =
    `no ReferenceGrant in ${to.namespace} allows a ${from.kind} in ${namespace} to use the ` +
    `${to.kind} ${to.name}`;
  return isGranted ? undefined : { reason: 'RefNotPermitted', message };
}
