// Creates the objects that users expect once `ordinal up` is ready, and that upstream leaves to
// installers. Part of the composition root.
import { crc32 } from 'node:zlib';
import { gatewayDefinitions } from '../../core/api/gateway/gateway-definitions.ts';
import { GATEWAY_GROUP, gatewayClasses } from '../../core/api/gateway/gateway-resources.ts';
import type {
  ClusterRole,
  CustomResourceDefinition,
  ServiceAccount,
  StorageClass,
} from '../../core/api/generated/types.ts';
import { keyOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { multiClusterDefinitions } from '../../core/api/multicluster/service-definitions.ts';
import { MULTICLUSTER_GROUP } from '../../core/api/multicluster/service-resources.ts';
import { OWN_INGRESS_CLASS, ownGatewayClass } from '../../core/api/networking/own-classes.ts';
import { aggregatedRoles } from '../../core/api/ordinal/aggregated-roles.ts';
import { ordinalSetDefinition } from '../../core/api/ordinal/ordinalset-definition.ts';
import { customResourceDefinitions, ingressClasses } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  clusterRoles,
  endpointSlices,
  serviceAccounts,
  services,
  storageClasses,
} from '../../core/api/resources.ts';
import { groupSnapshotDefinitions } from '../../core/api/snapshot/group-snapshot-definitions.ts';
import { volumeGroupSnapshotClasses } from '../../core/api/snapshot/group-snapshot-resources.ts';
import { snapshotDefinitions } from '../../core/api/snapshot/snapshot-definitions.ts';
import {
  volumeSnapshotClasses,
  type VolumeSnapshotClass,
} from '../../core/api/snapshot/snapshot-resources.ts';
import { LOCAL_PROVISIONER, WORLD_WRITABLE } from '../../core/api/storage/volume-disk.ts';
import { formatTime } from '../../core/base/pure/time.ts';
import type { Client } from '../../core/client/client.ts';
import {
  createBundledObject,
  type BundledObjectOptions,
} from '../apiserver/defaults/create-bundled-object.ts';
import { ensureStored } from '../apiserver/registry/ensure-stored.ts';
import { listObjects } from '../apiserver/registry/object-store.ts';
import { ADMIN_USER_AGENT } from './in-process-transport.ts';
import { dnsObjects } from './network.ts';

/** The annotation that identifies the version of a bundled CRD. */
const DEFINITION = 'apps.ordinal.dev/definition';

/**
 * The managedFields of a bundled CRD. Ordinal owns only its own annotation, so that a server-side
 * apply of the upstream project's CRDs causes no field conflict.
 */
const ANNOTATION_OWNERSHIP = [
  {
    manager: ADMIN_USER_AGENT,
    operation: 'Update',
    apiVersion: 'apiextensions.k8s.io/v1',
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:metadata': { 'f:annotations': { [`f:${DEFINITION}`]: {} } } },
  },
];

export interface DefaultObjects extends Omit<BundledObjectOptions, 'manager'> {
  readonly controllers: ReadonlySet<string>;
  readonly nodes: readonly unknown[];
  /** The API server address for pods. Undefined if pods have no network of their own. */
  readonly podListen?: object | undefined;
  /** Undefined if snapshots are not supported. */
  readonly snapshotBackend?: object | undefined;
  readonly operators?: readonly { readonly definition: CustomResourceDefinition }[];
}

/** Creates the default ServiceAccount, the StorageClasses and the CRDs if they are missing. */
export async function createDefaultObjects(options: DefaultObjects): Promise<void> {
  const known = { ...options, manager: ADMIN_USER_AGENT };
  const create = <T extends KubernetesObject>(resource: ResourceDefinition<T>, objects: T[]) =>
    objects.map((object) => createBundledObject(known, resource, object));
  // A controller creates ServiceAccounts, but the first one must exist immediately.
  const hasAccounts = options.controllers.has('serviceaccount');
  const hasNodes = options.nodes.length > 0;
  const dns = options.podListen && lacksDnsService(options) ? [dnsObjects()] : [];
  const definitions = bundledCrdsFor(options);
  // Concurrent writes are batched into one disk write.
  await Promise.all([
    ...create(customResourceDefinitions, definitions),
    ...create(clusterRoles, definitions.filter(isForTenants).flatMap(aggregatedRoles)),
    ...create(ingressClasses, options.controllers.has('ingress') ? [OWN_INGRESS_CLASS] : []),
    options.controllers.has('gateway') &&
      ensureStored(options, {
        resource: gatewayClasses,
        object: ownGatewayClass(formatTime(options.clock.now())),
        improve: () => undefined,
      }),
    ...create(serviceAccounts, hasAccounts ? [DEFAULT_ACCOUNT] : []),
    ...create(storageClasses, hasNodes ? STORAGE_CLASSES : []),
    ...create(
      services,
      dns.map(({ service }) => service),
    ),
    ...create(
      endpointSlices,
      dns.map(({ slice }) => slice),
    ),
    ...create(clusterRoles, hasNodes ? [metricsReader()] : []),
    ...(options.snapshotBackend ? SNAPSHOT_CLASSES : []).map((resource) =>
      ensureStored(options, {
        resource,
        object: snapshotClass(resource),
        improve: () => undefined,
      }),
    ),
  ]);
}

/**
 * The third-party kinds that namespace administrators may use by default. They need snapshots for a
 * backup, and ServiceExports for a move.
 */
const TENANT_KINDS = ['VolumeSnapshot', 'VolumeGroupSnapshot', 'ServiceExport'];

const isForTenants = ({ spec }: CustomResourceDefinition) =>
  spec.group.endsWith('.ordinal.dev') || TENANT_KINDS.includes(spec.names.kind);

/**
 * Whether the `kube-dns` Service has to be created. Users of earlier releases may have created
 * their own Service with the same name or address.
 */
function lacksDnsService({ store }: DefaultObjects): boolean {
  const { metadata, spec } = dnsObjects().service;
  return !listObjects(store, services, '').some(
    (service) =>
      keyOf(service) === keyOf({ metadata }) || service.spec?.clusterIP === spec?.clusterIP,
  );
}

/** The bundled CRDs, each with its version annotation. */
export function bundledCrdsFor({
  controllers,
  snapshotBackend,
  operators = [],
}: Pick<
  DefaultObjects,
  'controllers' | 'snapshotBackend' | 'operators'
>): CustomResourceDefinition[] {
  const definitions = [
    ...(snapshotBackend ? [...snapshotDefinitions, ...groupSnapshotDefinitions] : []),
    ...(controllers.has('ordinalset') ? [ordinalSetDefinition()] : []),
    ...(controllers.has('gateway') ? gatewayDefinitions : []),
    ...(controllers.has('serviceimport') ? multiClusterDefinitions() : []),
    ...operators.map(({ definition }) => definition),
  ];
  return definitions.map((definition) => {
    const mark = { [DEFINITION]: crc32(JSON.stringify(definition.spec)).toString(16) };
    const annotations = { ...definition.metadata.annotations, ...mark };
    const isOfUpstream = [GATEWAY_GROUP, MULTICLUSTER_GROUP].includes(definition.spec.group);
    const owners = isOfUpstream ? { managedFields: ANNOTATION_OWNERSHIP } : {};
    return { ...definition, metadata: { ...definition.metadata, annotations, ...owners } };
  });
}

/**
 * Updates a CRD that another release stored, which may lack newer fields. A CRD that the user has
 * installed or changed is left alone.
 */
export async function updateBundledCrd(
  client: Client,
  { metadata, spec }: CustomResourceDefinition,
): Promise<void> {
  const api = client.resource(customResourceDefinitions);
  const name = { name: metadata.name ?? '' };
  const stored = await api.get(name);
  const isCurrent =
    stored.metadata.annotations?.[DEFINITION] === metadata.annotations?.[DEFINITION];
  if (isCurrent || !isOursAlone(stored)) return;
  const body = { metadata: { annotations: metadata.annotations }, spec };
  await api.patch(name, { type: 'merge', body });
  const { managedFields } = metadata;
  if (managedFields)
    await api.patch(name, { type: 'merge', body: { metadata: { managedFields } } });
}

/** Whether `managedFields` shows that only Ordinal has written the CRD's spec. */
function isOursAlone({ metadata }: CustomResourceDefinition): boolean {
  const writers = metadata.managedFields?.filter(({ fieldsV1 }) =>
    Object.hasOwn(Object(fieldsV1), 'f:spec'),
  );
  return writers?.every(({ manager }) => manager === ADMIN_USER_AGENT) ?? true;
}

const SNAPSHOT_CLASSES = [volumeSnapshotClasses, volumeGroupSnapshotClasses];

function snapshotClass({
  group,
  version,
  kind,
}: ResourceDefinition<VolumeSnapshotClass>): VolumeSnapshotClass {
  const mark = `${group.replace('.k8s.io', '.kubernetes.io')}/is-default-class`;
  return {
    apiVersion: `${group}/${version}`,
    kind,
    metadata: { name: 'local', generation: 1, annotations: { [mark]: 'true' } },
    driver: LOCAL_PROVISIONER,
    deletionPolicy: 'Delete',
  };
}

const DEFAULT_ACCOUNT: ServiceAccount = {
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  metadata: { name: 'default', namespace: 'default' },
};

/** Lets users who may view pods read their metrics too, as metrics-server does. */
function metricsReader(): ClusterRole {
  const aggregate = 'rbac.authorization.k8s.io/aggregate-to-';
  const labels = Object.fromEntries(
    ['admin', 'edit', 'view'].map((role) => [`${aggregate}${role}`, 'true']),
  );
  return {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRole',
    metadata: { name: 'system:aggregated-metrics-reader', labels },
    rules: [
      {
        apiGroups: ['metrics.k8s.io'],
        resources: ['pods', 'nodes'],
        verbs: ['get', 'list', 'watch'],
      },
    ],
  };
}

/** The names of the default StorageClass in kind, minikube, Docker Desktop and k3s. */
const OTHER_CLASSES = ['standard', 'hostpath', 'local-path'];

function storageClass(name: string, annotations: Record<string, string>): StorageClass {
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name, annotations },
    provisioner: LOCAL_PROVISIONER,
    reclaimPolicy: 'Delete',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  };
}

const STORAGE_CLASSES: StorageClass[] = [
  storageClass('local', { 'storageclass.kubernetes.io/is-default-class': 'true' }),
  ...OTHER_CLASSES.map((name) => storageClass(name, { [WORLD_WRITABLE]: 'true' })),
];
