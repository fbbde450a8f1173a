// `ordinal install`: the manifests that run the engine in a cluster, as an ordinary user with no
// more rights than it needs.
import { stringify } from 'yaml';
import { ORDINAL_GROUP } from '../../api/ordinal/any-set.ts';
import { ordinalSetDefinition } from '../../api/ordinal/ordinalset-definition.ts';
import type { OperatorName } from '../../api/ordinal/operator-names.ts';
import { OrdinalError } from '../../base/errors.ts';
import type { SetKindName } from './controller.ts';
import { operatorObjects } from './operators.ts';

export interface InstallOptions {
  readonly image: string;
  readonly namespace: string;
  readonly kinds: readonly SetKindName[];
  readonly replicas: number;
  readonly with?: readonly OperatorName[];
}

/** What of the objects a chart leaves open: a value, or an action of its templates. */
export interface InstallValues {
  readonly image: string;
  readonly namespace: string;
  readonly replicas: number | string;
  /** As `--kinds` takes them. */
  readonly kinds: string;
  readonly resources: object | string;
  /** Further fields of the pods. */
  readonly pod: Readonly<Record<string, string>>;
  /** What is there only for sets of this kind. */
  readonly only: (kind: SetKindName, ...parts: object[]) => readonly (object | string)[];
}

export const RESOURCES = { requests: { cpu: '50m', memory: '128Mi' } };

const NAME = 'ordinal-controller';
const METRICS_PORT = 8080;
const RBAC = 'rbac.authorization.k8s.io';
const NOBODY = 65_532;

export function installManifests(options: InstallOptions): string {
  const { kinds, ...given } = options;
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: given.namespace } };
  const definitions = kinds.includes('ordinalset') ? [ordinalSetDefinition()] : [];
  const engine = engineObjects({
    ...given,
    kinds: kinds.join(),
    resources: RESOURCES,
    pod: {},
    only: (kind, ...parts) => (kinds.includes(kind) ? parts : []),
  });
  const operators = operatorsOf(options).flatMap((name) => operatorObjects(name, given));
  return [namespace, ...definitions, ...engine, ...operators].map(manifest).join('---\n');
}

/** Throws OrdinalError `ORD_INSTALL` where they could not work. */
export function operatorsOf({ with: names = [], kinds }: InstallOptions): readonly OperatorName[] {
  if (names.length === 0 || kinds.includes('ordinalset')) return names;
  const action = 'add ordinalset to --kinds';
  throw new OrdinalError('ORD_INSTALL', `${names.join(', ')}: operators need OrdinalSets`, {
    action,
  });
}

export function manifest(object: object): string {
  return stringify(object, { aliasDuplicateObjects: false, singleQuote: true, lineWidth: 0 });
}

/** Rights, Deployment and disruption budget. */
export function engineObjects(values: InstallValues): object[] {
  return [...rights(values), ...deployment(values)];
}

function rights({ namespace, only }: InstallValues): object[] {
  const own = { name: NAME, namespace };
  const subjects = [{ kind: 'ServiceAccount', ...own }];
  const rule = (apiGroups: string[], resources: string[], ...verbs: string[]) => ({
    apiGroups,
    resources,
    verbs,
  });
  const written = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'];
  const setRules = (group: string, sets: string) => [
    rule([group], [sets], 'get', 'list', 'watch'),
    rule([group], [`${sets}/status`, `${sets}/finalizers`], 'update'),
  ];
  const ordinalSetRules = [
    ...setRules(ORDINAL_GROUP, 'ordinalsets'),
    rule(['apps'], ['statefulsets'], 'get'),
    rule([''], ['pods/exec'], 'get', 'create'),
    rule([''], ['pods/eviction'], 'create'),
    rule([''], ['pods/resize'], 'patch'),
    rule(['policy'], ['poddisruptionbudgets'], ...written),
    rule([''], ['persistentvolumes'], 'get', 'patch'),
    rule(['coordination.k8s.io'], ['leases'], 'get'),
  ];
  const rules = [
    ...only('statefulset', ...setRules('apps', 'statefulsets')),
    ...only('ordinalset', ...ordinalSetRules),
    rule(['apps'], ['controllerrevisions'], ...written),
    rule([''], ['pods'], ...written),
    rule([''], ['persistentvolumeclaims'], 'get', 'list', 'watch', 'create', 'update', 'delete'),
    rule([''], ['pods/finalizers'], 'update'),
    rule(['', 'events.k8s.io'], ['events'], 'create', 'patch'),
  ];
  const leases = [rule(['coordination.k8s.io'], ['leases'], 'get', 'create', 'update')];
  const version = `${RBAC}/v1`;
  const roleRef = (kind: string) => ({ apiGroup: RBAC, kind, name: NAME });
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: own },
    { apiVersion: version, kind: 'ClusterRole', metadata: { name: NAME }, rules },
    {
      apiVersion: version,
      kind: 'ClusterRoleBinding',
      metadata: { name: NAME },
      roleRef: roleRef('ClusterRole'),
      subjects,
    },
    { apiVersion: version, kind: 'Role', metadata: own, rules: leases },
    {
      apiVersion: version,
      kind: 'RoleBinding',
      metadata: own,
      roleRef: roleRef('Role'),
      subjects,
    },
  ];
}

function deployment(values: InstallValues): object[] {
  const { image, namespace, kinds, replicas, resources, pod } = values;
  const labels = { 'app.kubernetes.io/name': NAME };
  const selector = { matchLabels: labels };
  const metadata = { name: NAME, namespace, labels };
  const container = {
    name: 'controller',
    image,
    args: [
      'controller',
      '--kinds',
      kinds,
      '--leader-elect',
      '--leader-elect-resource-name',
      NAME,
      '--leader-elect-resource-namespace',
      namespace,
      '--metrics-address',
      `0.0.0.0:${METRICS_PORT}`,
      '--guard-image',
      image,
    ],
    ports: [{ name: 'metrics', containerPort: METRICS_PORT }],
    livenessProbe: { httpGet: { path: '/healthz', port: 'metrics' } },
    readinessProbe: { httpGet: { path: '/healthz', port: 'metrics' } },
    resources,
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
  };
  const securityContext = {
    runAsNonRoot: true,
    runAsUser: NOBODY,
    runAsGroup: NOBODY,
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const spec = { serviceAccountName: NAME, securityContext, ...pod, containers: [container] };
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas, selector, template: { metadata: { labels }, spec } },
    },
    {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata,
      spec: { maxUnavailable: 1, selector },
    },
  ];
}
