// The table of served kinds: their rules, table columns, and write and delete hooks. The paths and
// names of the kinds are in api/, so that clients and controllers need not load this table.
import {
  mutatingPolicyBindingRules,
  mutatingPolicyRules,
  mutatingWebhookRules,
  validatingPolicyBindingRules,
  validatingPolicyRules,
  validatingWebhookRules,
} from '../../core/api/admissionregistration/admission-rules.ts';
import { definitionRules } from '../../core/api/apiextensions/definition-rules.ts';
import { apiServiceRules } from '../../core/api/apiregistration/api-service-rules.ts';
import { controllerRevisionRules } from '../../core/api/apps/controller-revision-rules.ts';
import { daemonSetRules } from '../../core/api/apps/daemonset-rules.ts';
import { deploymentRules } from '../../core/api/apps/deployment-rules.ts';
import { replicaSetRules } from '../../core/api/apps/replicaset-rules.ts';
import { statefulSetRules } from '../../core/api/apps/statefulset-rules.ts';
import { reviewRules } from '../../core/api/authorization/review-rules.ts';
import { horizontalPodAutoscalerRules } from '../../core/api/autoscaling/horizontal-pod-autoscaler-rules.ts';
import { autoscalerV1Rules } from '../../core/api/autoscaling/version-1-rules.ts';
import { cronJobRules } from '../../core/api/batch/cron-job-rules.ts';
import { jobRules } from '../../core/api/batch/job-rules.ts';
import { signingRequestRules } from '../../core/api/certificates/signing-request-rules.ts';
import { leaseRules } from '../../core/api/coordination/lease-rules.ts';
import { componentStatusRules } from '../../core/api/core/component-status-rules.ts';
import { configMapRules } from '../../core/api/core/config-map-rules.ts';
import { eventRules } from '../../core/api/core/event-rules.ts';
import { limitRangeRules } from '../../core/api/core/limit-range-rules.ts';
import { namespaceRules } from '../../core/api/core/namespace-rules.ts';
import { nodeRules } from '../../core/api/core/node/node-rules.ts';
import { bindingRules } from '../../core/api/core/pod/binding-rules.ts';
import { podRules } from '../../core/api/core/pod/pod-rules.ts';
import {
  podTemplateRules,
  replicationControllerRules,
} from '../../core/api/core/replication-controller-rules.ts';
import { resourceQuotaRules } from '../../core/api/core/resource-quota-rules.ts';
import { secretRules } from '../../core/api/core/secret-rules.ts';
import { serviceAccountRules } from '../../core/api/core/service-account-rules.ts';
import { endpointsRules } from '../../core/api/core/service/endpoints-rules.ts';
import { serviceRules } from '../../core/api/core/service/service-rules.ts';
import { claimRules } from '../../core/api/core/volume/claim-rules.ts';
import { persistentVolumeRules } from '../../core/api/core/volume/persistent-volume-rules.ts';
import { endpointSliceRules } from '../../core/api/discovery/endpoint-slice-rules.ts';
import { eventsV1EventRules } from '../../core/api/events/event-rules.ts';
import { flowSchemaRules, priorityLevelRules } from '../../core/api/flowcontrol/flow-rules.ts';
import type { KindRules } from '../../core/api/kind-rules.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { ingressRules } from '../../core/api/networking/ingress-rules.ts';
import { networkPolicyRules } from '../../core/api/networking/network-policy-rules.ts';
import {
  ingressClassRules,
  ipAddressRules,
  serviceCidrRules,
} from '../../core/api/networking/other-rules.ts';
import { runtimeClassRules } from '../../core/api/node/runtime-class-rules.ts';
import * as others from '../../core/api/other-resources.ts';
import { disruptionBudgetRules } from '../../core/api/policy/disruption-budget-rules.ts';
import { clusterRoleBindingRules, roleBindingRules } from '../../core/api/rbac/binding-rules.ts';
import { clusterRoleRules, roleRules } from '../../core/api/rbac/role-rules.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { claimTemplateRules, resourceClaimRules } from '../../core/api/resource/claim-rules.ts';
import { deviceClassRules } from '../../core/api/resource/device-class-rules.ts';
import { resourceSliceRules } from '../../core/api/resource/slice-rules.ts';
import * as known from '../../core/api/resources.ts';
import { priorityClassRules } from '../../core/api/scheduling/priority-class-rules.ts';
import {
  volumeAttachmentRules,
  volumeAttributesClassRules,
} from '../../core/api/storage/attachment-rules.ts';
import {
  csiDriverRules,
  csiNodeRules,
  csiStorageCapacityRules,
} from '../../core/api/storage/driver-rules.ts';
import { storageClassRules } from '../../core/api/storage/storage-class-rules.ts';
import { podGraceSeconds } from './handlers/deletion.ts';
import {
  beginCrdDeletion,
  beginNamespaceDeletion,
  JOB_ORPHAN_WARNING,
  refuseSystemPriority,
  type KindBehaviour,
} from './handlers/kind-behaviour.ts';
import { checkRevisionBytes } from './handlers/revision-bytes.ts';
import { syncServiceAddresses } from './registry/service-addresses.ts';
import * as admission from './table/admission-tables.ts';
import * as batch from './table/batch-tables.ts';
import type { KindTable } from './table/column.ts';
import * as core from './table/core-tables.ts';
import * as device from './table/device-tables.ts';
import * as driver from './table/driver-tables.ts';
import * as ingress from './table/ingress-tables.ts';
import * as network from './table/network-tables.ts';
import { podTable } from './table/pod-table.ts';
import * as policy from './table/policy-tables.ts';
import { clusterRoleBindingTable, roleBindingTable } from './table/rbac-tables.ts';
import * as storage from './table/storage-tables.ts';
import * as workload from './table/workload-tables.ts';

export interface ServedKind extends KindBehaviour {
  readonly resource: ResourceDefinition;
  readonly rules: KindRules;
  /** The kind's table columns. The default is name and age. */
  readonly table?: KindTable<KubernetesObject>;
}

type Particulars<T extends KubernetesObject> = KindBehaviour & { readonly table?: KindTable<T> };

/**
 * Builds the entry of one kind. The type parameter ensures that the table columns are those of the
 * resource's own kind.
 */
function kind<T extends KubernetesObject>(
  resource: ResourceDefinition<T>,
  rules: KindRules,
  particulars: Particulars<T> = {},
): ServedKind {
  return { resource, rules, ...(particulars as unknown as Particulars<KubernetesObject>) };
}

export const servedKinds: readonly ServedKind[] = [
  kind(known.namespaces, namespaceRules, {
    table: core.namespaceTable,
    beginEnd: beginNamespaceDeletion,
    returnsDeleted: true,
  }),
  kind(known.nodes, nodeRules, { table: core.nodeTable }),
  kind(known.pods, podRules, {
    table: podTable,
    deletion: { grace: podGraceSeconds },
    returnsDeleted: true,
  }),
  kind(known.services, serviceRules, {
    table: network.serviceTable,
    follow: syncServiceAddresses,
    returnsDeleted: true,
  }),
  kind(known.endpoints, endpointsRules, { table: network.endpointsTable }),
  kind(known.configMaps, configMapRules, { table: core.configMapTable }),
  kind(known.secrets, secretRules, { table: core.secretTable }),
  kind(known.serviceAccounts, serviceAccountRules, {
    table: core.serviceAccountTable,
    returnsDeleted: true,
  }),
  kind(known.events, eventRules, { table: core.eventTable, deletion: { collectsGarbage: false } }),
  kind(known.persistentVolumes, persistentVolumeRules, {
    table: storage.persistentVolumeTable,
    returnsDeleted: true,
  }),
  kind(known.persistentVolumeClaims, claimRules, {
    table: storage.persistentVolumeClaimTable,
    returnsDeleted: true,
  }),
  kind(known.statefulSets, statefulSetRules, { table: workload.statefulSetTable }),
  kind(known.deployments, deploymentRules, { table: workload.deploymentTable }),
  kind(known.replicaSets, replicaSetRules, { table: workload.replicaSetTable }),
  kind(known.controllerRevisions, controllerRevisionRules, {
    table: workload.controllerRevisionTable,
    checkEncoding: checkRevisionBytes,
  }),
  kind(known.storageClasses, storageClassRules, {
    table: storage.storageClassTable,
    returnsDeleted: true,
  }),
  kind(known.endpointSlices, endpointSliceRules, { table: network.endpointSliceTable }),
  kind(known.leases, leaseRules, { table: core.leaseTable }),
  kind(known.podDisruptionBudgets, disruptionBudgetRules, {
    table: workload.podDisruptionBudgetTable,
  }),
  kind(known.roles, roleRules),
  kind(known.clusterRoles, clusterRoleRules),
  kind(known.roleBindings, roleBindingRules, { table: roleBindingTable }),
  kind(known.clusterRoleBindings, clusterRoleBindingRules, { table: clusterRoleBindingTable }),
  kind(known.selfSubjectReviews, reviewRules),
  kind(known.tokenReviews, reviewRules),
  kind(known.localSubjectAccessReviews, reviewRules),
  kind(known.selfSubjectAccessReviews, reviewRules),
  kind(known.selfSubjectRulesReviews, reviewRules),
  kind(known.subjectAccessReviews, reviewRules),
  kind(others.bindings, bindingRules),
  kind(others.componentStatuses, componentStatusRules, { table: core.componentStatusTable }),
  kind(others.resourceQuotas, resourceQuotaRules, {
    table: policy.resourceQuotaTable,
    returnsDeleted: true,
  }),
  kind(others.limitRanges, limitRangeRules),
  kind(others.replicationControllers, replicationControllerRules, {
    table: batch.replicationControllerTable,
    deletion: { orphansByDefault: true },
  }),
  kind(others.podTemplates, podTemplateRules, {
    table: batch.podTemplateTable,
    returnsDeleted: true,
  }),
  kind(others.daemonSets, daemonSetRules, { table: batch.daemonSetTable }),
  kind(others.jobs, jobRules, {
    table: batch.jobTable,
    deletion: { orphansByDefault: true },
    deletionWarning: JOB_ORPHAN_WARNING,
  }),
  kind(others.cronJobs, cronJobRules, { table: batch.cronJobTable }),
  kind(others.horizontalPodAutoscalers, horizontalPodAutoscalerRules, {
    table: policy.horizontalPodAutoscalerTable,
  }),
  kind(others.autoscalersV1, autoscalerV1Rules),
  kind(others.ingresses, ingressRules, { table: ingress.ingressTable }),
  kind(others.ingressClasses, ingressClassRules, { table: ingress.ingressClassTable }),
  kind(others.networkPolicies, networkPolicyRules, { table: ingress.networkPolicyTable }),
  kind(others.ipAddresses, ipAddressRules, { table: ingress.ipAddressTable }),
  kind(others.serviceCidrs, serviceCidrRules, { table: ingress.serviceCidrTable }),
  kind(others.priorityClasses, priorityClassRules, {
    table: policy.priorityClassTable,
    refusesDeletion: refuseSystemPriority,
  }),
  kind(others.runtimeClasses, runtimeClassRules, { table: policy.runtimeClassTable }),
  kind(others.csiDrivers, csiDriverRules, { table: driver.csiDriverTable, returnsDeleted: true }),
  kind(others.csiNodes, csiNodeRules, { table: driver.csiNodeTable, returnsDeleted: true }),
  kind(others.csiStorageCapacities, csiStorageCapacityRules),
  kind(others.volumeAttachments, volumeAttachmentRules, {
    table: driver.volumeAttachmentTable,
    returnsDeleted: true,
  }),
  kind(others.volumeAttributesClasses, volumeAttributesClassRules, {
    table: driver.volumeAttributesClassTable,
    returnsDeleted: true,
  }),
  kind(others.eventsV1Events, eventsV1EventRules, { deletion: { collectsGarbage: false } }),
  kind(others.certificateSigningRequests, signingRequestRules, {
    table: policy.signingRequestTable,
  }),
  kind(others.flowSchemas, flowSchemaRules, { table: policy.flowSchemaTable }),
  kind(others.priorityLevels, priorityLevelRules, { table: policy.priorityLevelTable }),
  kind(others.deviceClasses, deviceClassRules, {
    table: device.deviceClassTable,
    returnsDeleted: true,
  }),
  kind(others.resourceClaims, resourceClaimRules, {
    table: device.resourceClaimTable,
    returnsDeleted: true,
  }),
  kind(others.resourceClaimTemplates, claimTemplateRules, {
    table: device.claimTemplateTable,
    returnsDeleted: true,
  }),
  kind(others.resourceSlices, resourceSliceRules, {
    table: device.resourceSliceTable,
    returnsDeleted: true,
  }),
  kind(others.customResourceDefinitions, definitionRules, { beginEnd: beginCrdDeletion }),
  kind(others.apiServices, apiServiceRules, { table: policy.apiServiceTable }),
  kind(others.mutatingWebhooks, mutatingWebhookRules, { table: policy.webhookTable }),
  kind(others.validatingWebhooks, validatingWebhookRules, { table: policy.webhookTable }),
  kind(others.validatingPolicies, validatingPolicyRules, {
    table: admission.validatingPolicyTable,
  }),
  kind(others.validatingPolicyBindings, validatingPolicyBindingRules, {
    table: admission.policyBindingTable,
  }),
  kind(others.mutatingPolicies, mutatingPolicyRules, { table: admission.mutatingPolicyTable }),
  kind(others.mutatingPolicyBindings, mutatingPolicyBindingRules, {
    table: admission.policyBindingTable,
  }),
];

const keyOf = ({ group, version, resource }: ResourceDefinition) =>
  `${group}/${version}/${resource}`;
const kinds: ReadonlyMap<string, ServedKind> = new Map(
  servedKinds.map((served) => [keyOf(served.resource), served]),
);

/** The kind-specific behaviour of a resource. Undefined for custom resources and metrics. */
export function servedKind(definition: ResourceDefinition): ServedKind | undefined {
  return kinds.get(keyOf(definition));
}

/** The rules of a served resource. */
export function rulesFor(definition: ResourceDefinition): KindRules | undefined {
  return definition.custom?.rules ?? servedKind(definition)?.rules;
}

const USUAL: KindBehaviour = {};

export function behaviourOf(definition: ResourceDefinition): KindBehaviour {
  return servedKind(definition) ?? USUAL;
}
