// What is stored here and nobody acts on says so when it is made: kubectl prints such warnings.
import {
  flowSchemas,
  ingressClasses,
  ingresses,
  networkPolicies,
  priorityLevels,
  resourceClaims,
  resourceClaimTemplates,
  runtimeClasses,
} from '../../api/other-resources.ts';
import type { ResourceDefinition } from '../../api/resource-definition.ts';
import { listObjects } from '../registry/object-store.ts';
import type { HandlerContext } from './handler-context.ts';

const NO_POLICIES = 'nothing enforces NetworkPolicies here';
const NO_DEVICES = 'nothing allocates devices here: pods run without them';
const NO_QUEUES = 'requests are not queued by priority here: this has no effect';

const UNATTENDED: ReadonlyMap<ResourceDefinition, string> = new Map<ResourceDefinition, string>([
  [runtimeClasses, 'all pods run in the same runtime here, whatever their RuntimeClass is'],
  [resourceClaims, NO_DEVICES],
  [resourceClaimTemplates, NO_DEVICES],
  [flowSchemas, NO_QUEUES],
  [priorityLevels, NO_QUEUES],
]);

/** Only where pods really run: others bring what acts on these kinds themselves. */
export function unattendedWarnings(
  { components, store, policies }: Pick<HandlerContext, 'components' | 'store' | 'policies'>,
  resource: ResourceDefinition,
): string[] {
  if (!components.has('scheduler')) return [];
  if (resource === ingresses) {
    const hasController = listObjects(store, ingressClasses, '').length > 0;
    return hasController ? [] : [NO_INGRESS];
  }
  if (resource === networkPolicies) {
    const reason = policies ? policies.obstacle() : 'pods reach each other as before';
    return reason === undefined ? [] : [`${NO_POLICIES}: ${reason}`];
  }
  const warning = UNATTENDED.get(resource);
  return warning === undefined ? [] : [warning];
}

const NO_INGRESS =
  'there is no Ingress controller (no IngressClass): nothing leads to this Ingress until you ' +
  'install one';
