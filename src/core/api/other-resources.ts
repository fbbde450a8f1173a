// Resources that none of our components reads. They are stored, validated and served for
// third-party controllers. The other built-in resources are in resources.ts.
import { defineBuiltinResource, type ResourceExtras } from './define-resource.ts';
import type * as types from './generated/types.ts';
import type { ResourceDefinition } from './resource-definition.ts';

const all = ['all'];
const status = ['status'];
const cluster: ResourceExtras = { cluster: true };
const ADMISSION = 'admissionregistration.k8s.io/v1';
const NETWORKING = 'networking.k8s.io/v1';
const STORAGE = 'storage.k8s.io/v1';
const DEVICES = 'resource.k8s.io/v1';
const FLOW = 'flowcontrol.apiserver.k8s.io/v1';
const webhooks: ResourceExtras = { cluster: true, categories: ['api-extensions'] };

/** Binds a pod to a node, as the pod's own subresource does. */
export const bindings = defineBuiltinResource<types.Binding>('v1', ['bindings', 'Binding'], {
  verbs: ['create'],
});
/** The health of the control plane, computed on request. */
export const componentStatuses = defineBuiltinResource<types.ComponentStatus>(
  'v1',
  ['componentstatuses', 'ComponentStatus'],
  {
    cluster: true,
    shortNames: ['cs'],
    verbs: ['get', 'list'],
    deprecation: 'v1 ComponentStatus is deprecated in v1.19+',
  },
);
export const resourceQuotas = defineBuiltinResource<types.ResourceQuota>(
  'v1',
  ['resourcequotas', 'ResourceQuota'],
  { shortNames: ['quota'], subresources: status },
);
export const limitRanges = defineBuiltinResource<types.LimitRange>(
  'v1',
  ['limitranges', 'LimitRange'],
  {
    shortNames: ['limits'],
  },
);
export const replicationControllers = defineBuiltinResource<types.ReplicationController>(
  'v1',
  ['replicationcontrollers', 'ReplicationController'],
  { shortNames: ['rc'], categories: all, subresources: ['status', 'scale'] },
);
export const podTemplates = defineBuiltinResource<types.PodTemplate>('v1', [
  'podtemplates',
  'PodTemplate',
]);
export const daemonSets = defineBuiltinResource<types.DaemonSet>(
  'apps/v1',
  ['daemonsets', 'DaemonSet'],
  {
    shortNames: ['ds'],
    categories: all,
    subresources: status,
  },
);
export const jobs = defineBuiltinResource<types.Job>('batch/v1', ['jobs', 'Job'], {
  categories: all,
  subresources: status,
});
export const cronJobs = defineBuiltinResource<types.CronJob>('batch/v1', ['cronjobs', 'CronJob'], {
  shortNames: ['cj'],
  categories: all,
  subresources: status,
});
export const horizontalPodAutoscalers = defineBuiltinResource<types.HorizontalPodAutoscaler>(
  'autoscaling/v2',
  ['horizontalpodautoscalers', 'HorizontalPodAutoscaler'],
  { shortNames: ['hpa'], categories: all, subresources: status },
);
/** Stored as autoscaling/v2 (stored-version-conversion.ts). */
export const autoscalersV1 = defineBuiltinResource<types.HorizontalPodAutoscalerV1>(
  'autoscaling/v1',
  ['horizontalpodautoscalers', 'HorizontalPodAutoscaler'],
  {
    shortNames: ['hpa'],
    categories: all,
    subresources: status,
    model: 'HorizontalPodAutoscalerV1',
  },
);
export const ingresses = defineBuiltinResource<types.Ingress>(
  NETWORKING,
  ['ingresses', 'Ingress'],
  {
    shortNames: ['ing'],
    subresources: status,
  },
);
export const ingressClasses = defineBuiltinResource<types.IngressClass>(
  NETWORKING,
  ['ingressclasses', 'IngressClass'],
  cluster,
);
export const networkPolicies = defineBuiltinResource<types.NetworkPolicy>(
  NETWORKING,
  ['networkpolicies', 'NetworkPolicy'],
  { shortNames: ['netpol'] },
);
export const ipAddresses = defineBuiltinResource<types.IPAddress>(
  NETWORKING,
  ['ipaddresses', 'IPAddress'],
  {
    cluster: true,
    shortNames: ['ip'],
  },
);
export const serviceCidrs = defineBuiltinResource<types.ServiceCIDR>(
  NETWORKING,
  ['servicecidrs', 'ServiceCIDR'],
  {
    cluster: true,
    subresources: status,
  },
);
export const priorityClasses = defineBuiltinResource<types.PriorityClass>(
  'scheduling.k8s.io/v1',
  ['priorityclasses', 'PriorityClass'],
  { cluster: true, shortNames: ['pc'] },
);
export const runtimeClasses = defineBuiltinResource<types.RuntimeClass>(
  'node.k8s.io/v1',
  ['runtimeclasses', 'RuntimeClass'],
  cluster,
);
export const csiDrivers = defineBuiltinResource<types.CSIDriver>(
  STORAGE,
  ['csidrivers', 'CSIDriver'],
  cluster,
);
export const csiNodes = defineBuiltinResource<types.CSINode>(
  STORAGE,
  ['csinodes', 'CSINode'],
  cluster,
);
export const csiStorageCapacities = defineBuiltinResource<types.CSIStorageCapacity>(STORAGE, [
  'csistoragecapacities',
  'CSIStorageCapacity',
]);
export const volumeAttachments = defineBuiltinResource<types.VolumeAttachment>(
  STORAGE,
  ['volumeattachments', 'VolumeAttachment'],
  { cluster: true, subresources: status },
);
export const volumeAttributesClasses = defineBuiltinResource<types.VolumeAttributesClass>(
  STORAGE,
  ['volumeattributesclasses', 'VolumeAttributesClass'],
  { cluster: true, shortNames: ['vac'] },
);
/** Stored as core Events (stored-version-conversion.ts). */
export const eventsV1Events = defineBuiltinResource<types.EventsV1Event>(
  'events.k8s.io/v1',
  ['events', 'Event'],
  {
    shortNames: ['ev'],
    model: 'EventsV1Event',
  },
);
export const certificateSigningRequests = defineBuiltinResource<types.CertificateSigningRequest>(
  'certificates.k8s.io/v1',
  ['certificatesigningrequests', 'CertificateSigningRequest'],
  { cluster: true, shortNames: ['csr'], subresources: ['status', 'approval'] },
);
export const flowSchemas = defineBuiltinResource<types.FlowSchema>(
  FLOW,
  ['flowschemas', 'FlowSchema'],
  {
    cluster: true,
    subresources: status,
  },
);
export const priorityLevels = defineBuiltinResource<types.PriorityLevelConfiguration>(
  FLOW,
  ['prioritylevelconfigurations', 'PriorityLevelConfiguration'],
  { cluster: true, subresources: status },
);
export const deviceClasses = defineBuiltinResource<types.DeviceClass>(
  DEVICES,
  ['deviceclasses', 'DeviceClass'],
  cluster,
);
export const resourceClaims = defineBuiltinResource<types.ResourceClaim>(
  DEVICES,
  ['resourceclaims', 'ResourceClaim'],
  { subresources: status },
);
export const resourceClaimTemplates = defineBuiltinResource<types.ResourceClaimTemplate>(DEVICES, [
  'resourceclaimtemplates',
  'ResourceClaimTemplate',
]);
export const resourceSlices = defineBuiltinResource<types.ResourceSlice>(
  DEVICES,
  ['resourceslices', 'ResourceSlice'],
  cluster,
);
export const customResourceDefinitions = defineBuiltinResource<types.CustomResourceDefinition>(
  'apiextensions.k8s.io/v1',
  ['customresourcedefinitions', 'CustomResourceDefinition'],
  { ...webhooks, shortNames: ['crd', 'crds'], subresources: status },
);
export const apiServices = defineBuiltinResource<types.APIService>(
  'apiregistration.k8s.io/v1',
  ['apiservices', 'APIService'],
  { ...webhooks, subresources: status },
);
export const mutatingWebhooks = defineBuiltinResource<types.MutatingWebhookConfiguration>(
  ADMISSION,
  ['mutatingwebhookconfigurations', 'MutatingWebhookConfiguration'],
  webhooks,
);
export const validatingWebhooks = defineBuiltinResource<types.ValidatingWebhookConfiguration>(
  ADMISSION,
  ['validatingwebhookconfigurations', 'ValidatingWebhookConfiguration'],
  webhooks,
);
export const validatingPolicies = defineBuiltinResource<types.ValidatingAdmissionPolicy>(
  ADMISSION,
  ['validatingadmissionpolicies', 'ValidatingAdmissionPolicy'],
  { ...webhooks, subresources: status },
);
export const validatingPolicyBindings =
  defineBuiltinResource<types.ValidatingAdmissionPolicyBinding>(
    ADMISSION,
    ['validatingadmissionpolicybindings', 'ValidatingAdmissionPolicyBinding'],
    webhooks,
  );
export const mutatingPolicies = defineBuiltinResource<types.MutatingAdmissionPolicy>(
  ADMISSION,
  ['mutatingadmissionpolicies', 'MutatingAdmissionPolicy'],
  webhooks,
);
export const mutatingPolicyBindings = defineBuiltinResource<types.MutatingAdmissionPolicyBinding>(
  ADMISSION,
  ['mutatingadmissionpolicybindings', 'MutatingAdmissionPolicyBinding'],
  webhooks,
);

export const otherResources: readonly ResourceDefinition[] = [
  bindings,
  componentStatuses,
  resourceQuotas,
  limitRanges,
  replicationControllers,
  podTemplates,
  daemonSets,
  jobs,
  cronJobs,
  horizontalPodAutoscalers,
  autoscalersV1,
  ingresses,
  ingressClasses,
  networkPolicies,
  ipAddresses,
  serviceCidrs,
  priorityClasses,
  runtimeClasses,
  csiDrivers,
  csiNodes,
  csiStorageCapacities,
  volumeAttachments,
  volumeAttributesClasses,
  eventsV1Events,
  certificateSigningRequests,
  flowSchemas,
  priorityLevels,
  deviceClasses,
  resourceClaims,
  resourceClaimTemplates,
  resourceSlices,
  customResourceDefinitions,
  apiServices,
  mutatingWebhooks,
  validatingWebhooks,
  validatingPolicies,
  validatingPolicyBindings,
  mutatingPolicies,
  mutatingPolicyBindings,
];
