// Warns when an object is created that no controller of this cluster acts on.
import {
  gatewayClasses,
  gateways,
  type Gateway,
} from '../../../core/api/gateway/gateway-resources.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { ignoredAnnotations } from '../../../core/api/networking/nginx-annotations.ts';
import { isOwnIngress, wantedClass } from '../../../core/api/networking/own-classes.ts';
import {
  flowSchemas,
  ingressClasses,
  ingresses,
  networkPolicies,
  priorityLevels,
  resourceClaims,
  resourceClaimTemplates,
  runtimeClasses,
} from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { listObjects } from '../registry/object-store.ts';
import type { HandlerContext } from './handler-context.ts';

const NO_POLICIES = 'NetworkPolicies are not enforced in this cluster';
const NO_DEVICES = 'this cluster does not allocate devices, so pods run without them';
const NO_QUEUES =
  'this cluster does not implement API Priority and Fairness, so this object has no effect';

const UNATTENDED: ReadonlyMap<ResourceDefinition, string> = new Map<ResourceDefinition, string>([
  [
    runtimeClasses,
    'all pods in this cluster use the same runtime, regardless of their RuntimeClass',
  ],
  [resourceClaims, NO_DEVICES],
  [resourceClaimTemplates, NO_DEVICES],
  [flowSchemas, NO_QUEUES],
  [priorityLevels, NO_QUEUES],
]);

/**
 * Warns only in a cluster that runs pods. Users of a bare API server bring their own controllers.
 */
export function missingControllerWarnings(
  { components, store, policies }: Pick<HandlerContext, 'components' | 'store' | 'policies'>,
  resource: ResourceDefinition,
  object: KubernetesObject,
): string[] {
  if (!components.has('scheduler')) return [];
  if (resource === ingresses) {
    const classes = listObjects(store, ingressClasses, '');
    if (classes.length === 0) return [NO_INGRESS];
    if (isOwnIngress(object, classes))
      return ignoredAnnotations(object).map(({ message }) => message);
    return missingClass(wantedClass(object), { kind: 'IngressClass', classes });
  }
  if (resource.group === gateways.group && resource.kind === gateways.kind) {
    const classes = listObjects(store, gatewayClasses, '');
    return missingClass((object as Gateway).spec.gatewayClassName, {
      kind: 'GatewayClass',
      classes,
    });
  }
  if (resource === networkPolicies) {
    const reason = policies ? policies.obstacle() : 'all traffic between pods is still allowed';
    return reason === undefined ? [] : [`${NO_POLICIES}: ${reason}`];
  }
  const warning = UNATTENDED.get(resource);
  return warning === undefined ? [] : [warning];
}

/** The warnings that an update of an Ingress adds, such as for a new annotation. */
export function ingressUpdateWarnings(
  context: Parameters<typeof missingControllerWarnings>[0],
  resource: ResourceDefinition,
  { object, old }: { object: KubernetesObject; old: KubernetesObject },
): string[] {
  if (resource !== ingresses) return [];
  const known = missingControllerWarnings(context, resource, old);
  return missingControllerWarnings(context, resource, object).filter(
    (warning) => !known.includes(warning),
  );
}

function missingClass(
  wanted: string | undefined,
  { kind, classes }: { kind: string; classes: readonly KubernetesObject[] },
): string[] {
  const names = classes.map(nameOf);
  if (wanted === undefined || names.includes(wanted)) return [];
  const others = names.length > 0 ? `, or specify an existing class (${names.join(', ')})` : '';
  return [
    `there is no ${kind} ${wanted}, so no traffic is routed until you install its controller${others}`,
  ];
}

const NO_INGRESS =
  'there is no Ingress controller (no IngressClass), so this Ingress receives no traffic ' +
  'until you install one';
