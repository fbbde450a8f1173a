// `ordinalset/api`: the types of Kubernetes objects, and pure helpers for them. It uses no I/O or
// Node.js APIs, so it runs in browsers too. `ordinalset` re-exports all of it.
export type * from './generated/types.ts';
export type { KubernetesList, KubernetesObject } from './meta/object.ts';
export { defineResource, type CustomResourceNames } from './define-resource.ts';
export type { ResourceDefinition, Verb } from './resource-definition.ts';

// Custom kinds and permissions.
export {
  defineCustomKind,
  type CustomKindOptions,
  type CustomObject,
  type DefinedKind,
  type ObjectOf,
} from './custom/define-custom-kind.ts';
export { field, type Field, type FieldOptions } from './custom/field.ts';
export { may, type Right } from './custom/rights.ts';

// Names, owners and finalizers.
export {
  controllerOf,
  controllerReference,
  isControlledBy,
  isTerminating,
  keyOf,
} from './meta/object.ts';
export { addFinalizer, containsFinalizer, removeFinalizer } from './meta/finalizers.ts';

// Helpers for status conditions and API errors.
export {
  findCondition,
  isConditionTrue,
  removeCondition,
  setCondition,
  type ConditionLike,
} from './meta/conditions.ts';
export { isStalled, pendingConditions, withKstatus } from './meta/kstatus.ts';
export { ignoring, isConflict, isNotFound, StatusError } from './meta/status-error.ts';

// Labels.
export { matchesSelector } from './meta/match-selector.ts';
export type { Labels } from './meta/label-requirement.ts';

// Every resource by the plural of its kind.
export {
  clusterRoleBindings,
  clusterRoles,
  configMaps,
  controllerRevisions,
  deployments,
  endpointSlices,
  endpoints,
  events,
  leases,
  localSubjectAccessReviews,
  namespaces,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  podDisruptionBudgets,
  pods,
  replicaSets,
  roleBindings,
  roles,
  secrets,
  selfSubjectAccessReviews,
  selfSubjectReviews,
  selfSubjectRulesReviews,
  serviceAccounts,
  services,
  statefulSets,
  storageClasses,
  subjectAccessReviews,
  tokenReviews,
} from './resources.ts';
export {
  apiServices,
  certificateSigningRequests,
  cronJobs,
  csiDrivers,
  csiNodes,
  csiStorageCapacities,
  customResourceDefinitions,
  daemonSets,
  deviceClasses,
  flowSchemas,
  horizontalPodAutoscalers,
  ingressClasses,
  ingresses,
  ipAddresses,
  jobs,
  limitRanges,
  mutatingPolicies as mutatingAdmissionPolicies,
  mutatingPolicyBindings as mutatingAdmissionPolicyBindings,
  mutatingWebhooks as mutatingWebhookConfigurations,
  networkPolicies,
  podTemplates,
  priorityClasses,
  priorityLevels as priorityLevelConfigurations,
  replicationControllers,
  resourceClaimTemplates,
  resourceClaims,
  resourceQuotas,
  resourceSlices,
  runtimeClasses,
  serviceCidrs,
  validatingPolicies as validatingAdmissionPolicies,
  validatingPolicyBindings as validatingAdmissionPolicyBindings,
  validatingWebhooks as validatingWebhookConfigurations,
  volumeAttachments,
  volumeAttributesClasses,
} from './other-resources.ts';
export {
  ordinalSets,
  type AnySet as OrdinalSet,
  type AnySetSpec as OrdinalSetSpec,
  type AnySetStatus as OrdinalSetStatus,
} from './ordinal/any-set.ts';
export { withOrdinals } from './ordinal/chosen-ordinals.ts';
export { ordinalsOf } from './ordinal/members.ts';
export { volumeSnapshots } from './snapshot/snapshot-resources.ts';
