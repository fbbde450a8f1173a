// The CRDs of the Gateway API, with the fields of its standard channel. Applying the upstream CRDs
// replaces ours.
import type { CustomResourceDefinition } from '../generated/types.ts';
import type { ResourceDefinition } from '../resource-definition.ts';
import {
  buildSnapshotCrd,
  list,
  object,
  text,
  textMap,
  type DefinitionParts,
  type Schema,
} from '../snapshot/definition-parts.ts';
import {
  GATEWAY_GROUP,
  gatewayClasses,
  gateways,
  grpcRoutes,
  httpRoutes,
  referenceGrants,
} from './gateway-resources.ts';
import { grpcRouteSchema, httpRouteSchema } from './route-schemas.ts';
import {
  conditions,
  fullReference,
  hostname,
  keyedBy,
  name,
  oneOf,
  gatewayGroupSchema,
  port,
  referenceTo,
  boundedList,
  int32Schema,
  withDefault,
  withRules,
} from './schema-parts.ts';

/** Controllers and conformance tests read these annotations to learn which fields exist. */
const RELEASE = {
  [`${GATEWAY_GROUP}/bundle-version`]: 'v1.6.3',
  [`${GATEWAY_GROUP}/channel`]: 'standard',
};
const approval = 'https://github.com/kubernetes-sigs/gateway-api/pull/4530';

/** A status schema whose conditions default to Pending until a controller sets them. */
function pending(properties: Readonly<Record<string, Schema>>, ...types: string[]): Schema {
  const waiting = types.map((type) => ({
    type,
    status: 'Unknown',
    reason: 'Pending',
    message: 'Waiting for controller',
    lastTransitionTime: '1970-01-01T00:00:00Z',
  }));
  return withDefault(object({ conditions, ...properties }), { conditions: waiting });
}

const gatewayClass = object(
  {
    spec: object(
      {
        controllerName: withRules(name, { 'controllerName is immutable': 'self == oldSelf' }),
        description: text,
        parametersRef: fullReference({ namespace: name }),
      },
      'controllerName',
    ),
    status: pending({ supportedFeatures: list(object({ name: text }, 'name')) }, 'Accepted'),
  },
  'spec',
);

const selector = object({
  matchLabels: textMap,
  matchExpressions: list(
    object({ key: text, operator: text, values: list(text) }, 'key', 'operator'),
  ),
});

function namespacesFrom(usual: string, ...others: string[]): Schema {
  const from = withDefault(oneOf(usual, ...others), usual);
  return withDefault(object({ from, selector }), { from: usual });
}

const routeKinds = boundedList(8, object({ group: gatewayGroupSchema, kind: text }, 'kind'));
const secret = object(referenceTo('Secret'), 'name');
const listener = withRules(
  object(
    {
      name,
      hostname,
      port,
      protocol: name,
      tls: object({
        mode: withDefault(oneOf('Terminate', 'Passthrough'), 'Terminate'),
        certificateRefs: boundedList(64, secret),
        options: textMap,
      }),
      allowedRoutes: withDefault(
        object({ kinds: routeKinds, namespaces: namespacesFrom('Same', 'All', 'Selector') }),
        { namespaces: { from: 'Same' } },
      ),
    },
    'name',
    'port',
    'protocol',
  ),
  {
    'HTTP, TCP and UDP have no tls': "!has(self.tls) || !(self.protocol in ['HTTP', 'TCP', 'UDP'])",
    'the tls mode of HTTPS is Terminate':
      "!has(self.tls) || self.protocol != 'HTTPS' || self.tls.mode == 'Terminate'",
  },
);

const clientCheck = object({
  validation: object(
    {
      caCertificateRefs: list(fullReference({ namespace: name })),
      mode: withDefault(oneOf('AllowValidOnly', 'AllowInsecureFallback'), 'AllowValidOnly'),
    },
    'caCertificateRefs',
  ),
});
const addresses = boundedList(16, object({ type: withDefault(text, 'IPAddress'), value: text }));
const listenerStatus = object(
  { name, attachedRoutes: int32Schema(0), supportedKinds: routeKinds, conditions },
  'name',
  'attachedRoutes',
  'conditions',
);
const gateway = object(
  {
    spec: object(
      {
        gatewayClassName: name,
        listeners: keyedBy('name', { ...boundedList(64, listener), minItems: 1 }),
        addresses,
        allowedListeners: object({ namespaces: namespacesFrom('None', 'Same', 'All', 'Selector') }),
        infrastructure: object({
          labels: textMap,
          annotations: textMap,
          parametersRef: fullReference(),
        }),
        tls: object({
          backend: object({ clientCertificateRef: secret }),
          frontend: object(
            {
              default: clientCheck,
              perPort: list(object({ port, tls: clientCheck }, 'port', 'tls')),
            },
            'default',
          ),
        }),
      },
      'gatewayClassName',
      'listeners',
    ),
    status: pending(
      {
        addresses,
        attachedListenerSets: int32Schema(0),
        listeners: keyedBy('name', boundedList(64, listenerStatus)),
      },
      'Accepted',
      'Programmed',
    ),
  },
  'spec',
);

const from = object({ group: text, kind: text, namespace: name }, 'group', 'kind', 'namespace');
const to = object({ group: text, kind: text, name }, 'group', 'kind');
const grant = object(
  { spec: object({ from: boundedList(16, from), to: boundedList(16, to) }, 'from', 'to') },
  'spec',
);

const conditionColumn = (type: string) =>
  [type, 'string', `.status.conditions[?(@.type=="${type}")].status`] as const;
const HOSTNAMES = ['Hostnames', 'string', '.spec.hostnames'] as const;
const alsoServed = ['v1beta1'];

function released(resource: ResourceDefinition, parts: Omit<DefinitionParts, 'approval'>) {
  const { metadata, spec, ...rest } = buildSnapshotCrd(resource, { ...parts, approval });
  return {
    ...rest,
    metadata: { ...metadata, annotations: { ...metadata.annotations, ...RELEASE } },
    spec: { ...spec, names: { ...spec.names, categories: [...resource.categories] } },
  };
}

export const gatewayDefinitions: readonly CustomResourceDefinition[] = [
  released(gatewayClasses, {
    schema: gatewayClass,
    columns: [['Controller', 'string', '.spec.controllerName'], conditionColumn('Accepted')],
    alsoServed,
  }),
  released(gateways, {
    schema: gateway,
    columns: [
      ['Class', 'string', '.spec.gatewayClassName'],
      ['Address', 'string', '.status.addresses[*].value'],
      conditionColumn('Programmed'),
    ],
    alsoServed,
  }),
  released(httpRoutes, { schema: httpRouteSchema, columns: [HOSTNAMES], alsoServed }),
  released(grpcRoutes, { schema: grpcRouteSchema, columns: [HOSTNAMES] }),
  released(referenceGrants, { schema: grant, columns: [], alsoServed: ['v1'] }),
];
