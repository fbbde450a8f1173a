// The table of everything served: one line a resource. Discovery, paths, the registry, the client
// and the garbage collector read it. Adding a kind starts here.
import { ALL_VERBS, defineBuiltinResource, defineReview } from './define-resource.ts';
import type * as types from './generated/types.ts';
import { otherResources } from './other-resources.ts';
import type { ResourceDefinition } from './resource-definition.ts';

const AUTHENTICATION = 'authentication.k8s.io/v1';
const AUTHORIZATION = 'authorization.k8s.io/v1';
const RBAC = 'rbac.authorization.k8s.io/v1';
const all = ['all'];
const workload = ['status', 'scale'];

export const namespaces = defineBuiltinResource<types.Namespace>(
  'v1',
  ['namespaces', 'Namespace'],
  {
    cluster: true,
    shortNames: ['ns'],
    // Namespaces can only be deleted individually.
    verbs: ALL_VERBS.filter((verb) => verb !== 'deletecollection'),
    subresources: ['status', 'finalize'],
  },
);
export const nodes = defineBuiltinResource<types.Node>('v1', ['nodes', 'Node'], {
  cluster: true,
  shortNames: ['no'],
  subresources: ['status', 'proxy'],
});
export const pods = defineBuiltinResource<types.Pod>('v1', ['pods', 'Pod'], {
  shortNames: ['po'],
  categories: all,
  subresources: [
    'status',
    'log',
    'exec',
    'attach',
    'portforward',
    'proxy',
    'binding',
    'eviction',
    'ephemeralcontainers',
    'resize',
  ],
});
export const services = defineBuiltinResource<types.Service>('v1', ['services', 'Service'], {
  shortNames: ['svc'],
  categories: all,
  subresources: ['status', 'proxy'],
});
export const endpoints = defineBuiltinResource<types.Endpoints>('v1', ['endpoints', 'Endpoints'], {
  shortNames: ['ep'],
  deprecation: 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
});
export const configMaps = defineBuiltinResource<types.ConfigMap>(
  'v1',
  ['configmaps', 'ConfigMap'],
  {
    shortNames: ['cm'],
  },
);
export const secrets = defineBuiltinResource<types.Secret>('v1', ['secrets', 'Secret']);
export const serviceAccounts = defineBuiltinResource<types.ServiceAccount>(
  'v1',
  ['serviceaccounts', 'ServiceAccount'],
  { shortNames: ['sa'], subresources: ['token'] },
);
export const events = defineBuiltinResource<types.Event>('v1', ['events', 'Event'], {
  shortNames: ['ev'],
});
export const persistentVolumes = defineBuiltinResource<types.PersistentVolume>(
  'v1',
  ['persistentvolumes', 'PersistentVolume'],
  { cluster: true, shortNames: ['pv'], subresources: ['status'] },
);
export const persistentVolumeClaims = defineBuiltinResource<types.PersistentVolumeClaim>(
  'v1',
  ['persistentvolumeclaims', 'PersistentVolumeClaim'],
  { shortNames: ['pvc'], subresources: ['status'] },
);
export const statefulSets = defineBuiltinResource<types.StatefulSet>(
  'apps/v1',
  ['statefulsets', 'StatefulSet'],
  {
    shortNames: ['sts'],
    categories: all,
    subresources: workload,
  },
);
export const deployments = defineBuiltinResource<types.Deployment>(
  'apps/v1',
  ['deployments', 'Deployment'],
  {
    shortNames: ['deploy'],
    categories: all,
    subresources: workload,
  },
);
export const replicaSets = defineBuiltinResource<types.ReplicaSet>(
  'apps/v1',
  ['replicasets', 'ReplicaSet'],
  {
    shortNames: ['rs'],
    categories: all,
    subresources: workload,
  },
);
export const controllerRevisions = defineBuiltinResource<types.ControllerRevision>('apps/v1', [
  'controllerrevisions',
  'ControllerRevision',
]);
export const storageClasses = defineBuiltinResource<types.StorageClass>(
  'storage.k8s.io/v1',
  ['storageclasses', 'StorageClass'],
  { cluster: true, shortNames: ['sc'] },
);
export const endpointSlices = defineBuiltinResource<types.EndpointSlice>('discovery.k8s.io/v1', [
  'endpointslices',
  'EndpointSlice',
]);
export const leases = defineBuiltinResource<types.Lease>('coordination.k8s.io/v1', [
  'leases',
  'Lease',
]);
export const podDisruptionBudgets = defineBuiltinResource<types.PodDisruptionBudget>(
  'policy/v1',
  ['poddisruptionbudgets', 'PodDisruptionBudget'],
  { shortNames: ['pdb'], subresources: ['status'] },
);
export const roles = defineBuiltinResource<types.Role>(RBAC, ['roles', 'Role']);
export const clusterRoles = defineBuiltinResource<types.ClusterRole>(
  RBAC,
  ['clusterroles', 'ClusterRole'],
  {
    cluster: true,
  },
);
export const roleBindings = defineBuiltinResource<types.RoleBinding>(RBAC, [
  'rolebindings',
  'RoleBinding',
]);
export const clusterRoleBindings = defineBuiltinResource<types.ClusterRoleBinding>(
  RBAC,
  ['clusterrolebindings', 'ClusterRoleBinding'],
  { cluster: true },
);
export const selfSubjectReviews = defineReview<types.SelfSubjectReview>(AUTHENTICATION, [
  'selfsubjectreviews',
  'SelfSubjectReview',
]);
export const tokenReviews = defineReview<types.TokenReview>(AUTHENTICATION, [
  'tokenreviews',
  'TokenReview',
]);
export const localSubjectAccessReviews = defineReview<types.LocalSubjectAccessReview>(
  AUTHORIZATION,
  ['localsubjectaccessreviews', 'LocalSubjectAccessReview'],
  { cluster: false },
);
export const selfSubjectAccessReviews = defineReview<types.SelfSubjectAccessReview>(AUTHORIZATION, [
  'selfsubjectaccessreviews',
  'SelfSubjectAccessReview',
]);
export const selfSubjectRulesReviews = defineReview<types.SelfSubjectRulesReview>(AUTHORIZATION, [
  'selfsubjectrulesreviews',
  'SelfSubjectRulesReview',
]);
export const subjectAccessReviews = defineReview<types.SubjectAccessReview>(AUTHORIZATION, [
  'subjectaccessreviews',
  'SubjectAccessReview',
]);

/** Every resource served by default; discovery has groups and versions in this order. */
export const builtinResources: readonly ResourceDefinition[] = [
  namespaces,
  nodes,
  pods,
  services,
  endpoints,
  configMaps,
  secrets,
  serviceAccounts,
  events,
  persistentVolumes,
  persistentVolumeClaims,
  statefulSets,
  deployments,
  replicaSets,
  controllerRevisions,
  storageClasses,
  endpointSlices,
  leases,
  podDisruptionBudgets,
  roles,
  clusterRoles,
  roleBindings,
  clusterRoleBindings,
  selfSubjectReviews,
  tokenReviews,
  localSubjectAccessReviews,
  selfSubjectAccessReviews,
  selfSubjectRulesReviews,
  subjectAccessReviews,
  ...otherResources,
];
