// The objects that run an operator in a cluster, as a non-root user with only the permissions that
// it declares.
import { may, policyRules, type Right } from '../../core/api/custom/rights.ts';
import type { ResourceRequirements } from '../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { customResourceDefinitions } from '../../core/api/other-resources.ts';
import { events, leases, secrets } from '../../core/api/resources.ts';
import { controllerPermissionsOf, type OperatorDefinition } from './define-operator.ts';
import {
  conversionOf,
  convertedKinds,
  hasWebhooks,
  webhookConfigurations,
  type WebhookTarget,
} from './webhooks/webhook-objects.ts';
import { secretNameOf, WEBHOOK_PORT } from './webhooks/webhook-server.ts';

export interface ManifestOptions {
  readonly image: string;
  /** The namespace in which the operator runs. The Namespace itself is not among the objects. */
  readonly namespace: string;
  /** The namespaces in which the operator works and has permissions. Default: all. */
  readonly namespaces?: readonly string[];
  /** The number of replicas, of which one is the leader. Default: 2. */
  readonly replicas?: number;
  /** Sets no user or group ID, for a cluster that assigns them. */
  readonly openshift?: boolean | undefined;
  /** The container's arguments. Default: those of `runOperator`. */
  readonly args?: readonly string[];
  /** The container's requests and limits. Default: requests of 50m CPU and 128Mi. */
  readonly resources?: ResourceRequirements;
  /** The annotations of the pod template. */
  readonly podAnnotations?: Readonly<Record<string, string>>;
  /** Default: `operator`. */
  readonly containerName?: string;
  /**
   * The Role for the operator's Lease. Default: a Role `NAME-itself` that covers only the Lease
   * named after the operator.
   */
  readonly leaseRole?: { readonly name: string; readonly rights: readonly Right[] };
}

type Manifest = KubernetesObject & Readonly<Record<string, unknown>>;
type Place = Pick<ManifestOptions, 'namespace' | 'namespaces' | 'leaseRole'>;

export const METRICS_PORT = 8080;
const RBAC = 'rbac.authorization.k8s.io';
const NOBODY = 65_532;
export const OPERATOR_RESOURCE_REQUESTS = { requests: { cpu: '50m', memory: '128Mi' } };

/** CRDs, RBAC objects, webhooks and the Deployment, in an order in which they can be applied. */
export function operatorManifests(
  operator: OperatorDefinition,
  options: ManifestOptions,
): KubernetesObject[] {
  const callee = calleeOf(operator, options);
  const converted = convertedKinds(operator);
  const definitions = (operator.kinds ?? []).map((kind) => {
    const { definition } = kind;
    if (!converted.includes(kind)) return definition;
    return { ...definition, spec: { ...definition.spec, conversion: conversionOf(callee) } };
  });
  return [
    ...definitions,
    ...(operator.definitions ?? []),
    ...rbacObjects(operator, options),
    ...(hasWebhooks(operator) ? webhookServing(operator, options) : []),
    ...webhookConfigurations(operator, callee).map(({ object }) => object),
    deployment(operator, options),
    disruptionBudget(operator, options),
  ];
}

function calleeOf(
  { name }: OperatorDefinition,
  { namespace, namespaces = [] }: Place,
): WebhookTarget {
  return { name, namespaces, at: { namespace, name } };
}

/** The service account with its roles. */
export function rbacObjects(operator: OperatorDefinition, place: Place): Manifest[] {
  const { name } = operator;
  const { namespace, namespaces = [], leaseRole } = place;
  const subjects = [{ kind: 'ServiceAccount', name, namespace }];
  const granted = (rights: Right[], metadata: { name: string; namespace?: string }): Manifest[] => {
    const kind = metadata.namespace === undefined ? 'ClusterRole' : 'Role';
    const roleRef = { apiGroup: RBAC, kind, name: metadata.name };
    const apiVersion = `${RBAC}/v1`;
    if (rights.length === 0) return [];
    return [
      { apiVersion, kind, metadata, rules: policyRules(rights) },
      { apiVersion, kind: `${kind}Binding`, metadata, roleRef, subjects },
    ];
  };
  const working = controllerPermissionsOf(operator);
  const local = working.filter(({ namespaced }) => namespaced && namespaces.length > 0);
  const everywhere = working.filter((right) => !local.includes(right));
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } },
    ...granted([...everywhere, ...registeringRights(operator, place)], { name }),
    ...[...new Set(namespaces)].flatMap((one) => granted(local, { name, namespace: one })),
    ...granted([...ownRights(operator), ...(leaseRole?.rights ?? [])], {
      name: leaseRole?.name ?? `${name}-itself`,
      namespace,
    }),
  ];
}

const only = (name: string, right: Right): Right => ({ ...right, names: [name] });

function registeringRights(operator: OperatorDefinition, place: Place): Right[] {
  return [
    ...webhookConfigurations(operator, calleeOf(operator, place)).map(({ resource }) =>
      only(operator.name, may(resource, 'patch')),
    ),
    ...convertedKinds(operator).map(({ resource, group }) =>
      only(`${resource}.${group}`, may(customResourceDefinitions, 'patch')),
    ),
  ];
}

/** The permissions for the operator's Lease and certificates. */
function ownRights(operator: OperatorDefinition): Right[] {
  return [
    may(leases, 'create'),
    only(operator.name, may(leases, 'get', 'update')),
    may(events, 'create', 'patch'),
    ...(hasWebhooks(operator) ? [only(secretNameOf(operator), may(secrets, 'get', 'update'))] : []),
  ];
}

const labelsOf = ({ name }: OperatorDefinition) => ({ 'app.kubernetes.io/name': name });

function webhookServing(operator: OperatorDefinition, { namespace }: Place): Manifest[] {
  const ports = [{ name: 'webhooks', port: 443, targetPort: WEBHOOK_PORT }];
  const spec = { selector: labelsOf(operator), ports };
  return [
    // The operator fills this empty Secret, so it needs no permission to create Secrets.
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: secretNameOf(operator), namespace } },
    { apiVersion: 'v1', kind: 'Service', metadata: { name: operator.name, namespace }, spec },
  ];
}

function deployment(operator: OperatorDefinition, options: ManifestOptions): Manifest {
  const { name } = operator;
  const { image, namespace, namespaces = [], replicas = 2 } = options;
  const labels = labelsOf(operator);
  const args = options.args ?? [
    'run',
    '--in-cluster',
    `--metrics-address=:${METRICS_PORT}`,
    ...(namespaces.length > 0 ? [`--namespaces=${namespaces.join()}`] : []),
  ];
  const container = {
    name: options.containerName ?? 'operator',
    image,
    args,
    ports: [{ name: 'metrics', containerPort: METRICS_PORT }],
    livenessProbe: { httpGet: { path: '/healthz', port: 'metrics' }, timeoutSeconds: 10 },
    readinessProbe: { httpGet: { path: '/readyz', port: 'metrics' }, periodSeconds: 2 },
    resources: options.resources ?? OPERATOR_RESOURCE_REQUESTS,
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
  };
  const securityContext = {
    runAsNonRoot: true,
    ...(!options.openshift && { runAsUser: NOBODY, runAsGroup: NOBODY }),
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const affinity = onDifferentNodes(labels);
  const pod = { serviceAccountName: name, securityContext, affinity, containers: [container] };
  const { podAnnotations: annotations } = options;
  const template = { metadata: { labels, ...(annotations && { annotations }) }, spec: pod };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name, namespace, labels },
    spec: { replicas, selector: { matchLabels: labels }, template },
  };
}

/** It is only a preference, so that all replicas also run on a cluster with one node. */
function onDifferentNodes(matchLabels: Record<string, string>) {
  const podAffinityTerm = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels } };
  const preferred = [{ weight: 100, podAffinityTerm }];
  return { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } };
}

function disruptionBudget(operator: OperatorDefinition, { namespace }: Place): Manifest {
  const labels = labelsOf(operator);
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: operator.name, namespace, labels },
    spec: { maxUnavailable: 1, selector: { matchLabels: labels } },
  };
}
