// Upstream type metadata for the core group that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

const RESOURCE_QUOTA_SCOPES = [
  'BestEffort',
  'CrossNamespacePodAffinity',
  'NotBestEffort',
  'NotTerminating',
  'PriorityClass',
  'Terminating',
  'VolumeAttributesClass',
];

export const coreTypeFacts: GroupFacts = {
  models: [
    'V1Node',
    'V1Namespace',
    'V1Service',
    'V1Endpoints',
    'V1ConfigMap',
    'V1Secret',
    'V1ServiceAccount',
    'CoreV1Event',
    'V1ReplicationController',
    'V1ResourceQuota',
    'V1LimitRange',
    'V1ComponentStatus',
  ],
  types: {
    AttachedVolume: {
      numbers: 'name devicePath',
      fields: {
        name: { goType: 'UniqueVolumeName' },
      },
    },
    ClientIPConfig: {
      numbers: 'timeoutSeconds',
      fields: {
        timeoutSeconds: { pointer: true },
      },
    },
    ComponentCondition: { numbers: 'type status message error' },
    ComponentStatus: { numbers: 'metadata conditions' },
    ConfigMap: {
      numbers: 'metadata data binaryData immutable',
      fields: {
        immutable: { pointer: true },
      },
    },
    ConfigMapNodeConfigSource: {
      numbers: 'namespace name uid resourceVersion kubeletConfigKey',
      fields: {
        uid: { goType: 'types.UID' },
      },
    },
    ContainerImage: {
      numbers: 'names sizeBytes',
      fields: {
        names: { always: null },
      },
    },
    DaemonEndpoint: { numbers: 'Port' },
    EndpointAddress: {
      numbers: 'ip targetRef hostname nodeName',
      structType: 'atomic',
      fields: {
        nodeName: { pointer: true },
      },
    },
    EndpointPort: {
      numbers: 'name port protocol appProtocol',
      structType: 'atomic',
      fields: {
        protocol: { goType: 'Protocol', enum: ['SCTP', 'TCP', 'UDP'] },
        appProtocol: { pointer: true },
      },
    },
    EndpointSubset: { numbers: 'addresses notReadyAddresses ports' },
    Endpoints: { numbers: 'metadata subsets' },
    Event: {
      numbers:
        'metadata involvedObject reason message source firstTimestamp lastTimestamp count type eventTime series action related reportingComponent reportingInstance',
      fields: {
        involvedObject: { always: {} },
        source: { always: {} },
        eventTime: { always: null },
        firstTimestamp: { always: null },
        lastTimestamp: { always: null },
        reportingComponent: { always: '' },
        reportingInstance: { always: '' },
      },
    },
    EventSeries: {
      numbers: 'count lastObservedTime',
      fields: {
        lastObservedTime: { always: null },
      },
    },
    EventSource: { numbers: 'component host' },
    LimitRange: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    LimitRangeItem: {
      numbers: 'type max min default defaultRequest maxLimitRequestRatio',
      fields: {
        type: { goType: 'LimitType' },
        max: { goWhole: 'ResourceList', quantity: true },
        min: { goWhole: 'ResourceList', quantity: true },
        default: { goWhole: 'ResourceList', quantity: true },
        defaultRequest: { goWhole: 'ResourceList', quantity: true },
        maxLimitRequestRatio: { goWhole: 'ResourceList', quantity: true },
      },
    },
    LimitRangeSpec: {
      numbers: 'limits',
      fields: {
        limits: { always: null },
      },
    },
    LoadBalancerIngress: {
      numbers: 'ip hostname ipMode ports',
      fields: {
        ipMode: { goType: 'LoadBalancerIPMode', pointer: true },
      },
    },
    LoadBalancerStatus: { numbers: 'ingress' },
    Namespace: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    NamespaceCondition: {
      numbers: 'type status lastTransitionTime=4 reason message',
      fields: {
        type: { goType: 'NamespaceConditionType' },
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
      },
    },
    NamespaceSpec: {
      numbers: 'finalizers',
      fields: {
        finalizers: { goType: 'FinalizerName' },
      },
    },
    NamespaceStatus: {
      numbers: 'phase conditions',
      fields: {
        phase: { goType: 'NamespacePhase', enum: ['Active', 'Terminating'] },
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
      },
    },
    Node: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    NodeAddress: {
      numbers: 'type address',
      fields: {
        type: { goType: 'NodeAddressType' },
      },
    },
    NodeCondition: {
      numbers: 'type status lastHeartbeatTime lastTransitionTime reason message',
      fields: {
        type: { goType: 'NodeConditionType' },
        status: { goType: 'ConditionStatus' },
        lastHeartbeatTime: { always: null },
        lastTransitionTime: { always: null },
      },
    },
    NodeConfigSource: { numbers: 'configMap=2' },
    NodeConfigStatus: { numbers: 'assigned active lastKnownGood error' },
    NodeDaemonEndpoints: {
      numbers: 'kubeletEndpoint',
      fields: {
        kubeletEndpoint: { always: {} },
      },
    },
    NodeFeatures: {
      numbers: 'supplementalGroupsPolicy',
      fields: {
        supplementalGroupsPolicy: { pointer: true },
      },
    },
    NodeRuntimeHandler: {
      numbers: 'name features',
      fields: {
        name: { default: '' },
      },
    },
    NodeRuntimeHandlerFeatures: {
      numbers: 'recursiveReadOnlyMounts userNamespaces',
      fields: {
        recursiveReadOnlyMounts: { pointer: true },
        userNamespaces: { pointer: true },
      },
    },
    NodeSpec: {
      numbers: 'podCIDR externalID providerID unschedulable taints configSource podCIDRs',
      fields: {
        podCIDRs: { patchStrategy: 'merge', listType: 'set' },
      },
    },
    NodeStatus: {
      numbers:
        'capacity allocatable phase conditions addresses daemonEndpoints nodeInfo images volumesInUse volumesAttached config runtimeHandlers features declaredFeatures',
      fields: {
        capacity: { goWhole: 'ResourceList', quantity: true },
        allocatable: { goWhole: 'ResourceList', quantity: true },
        phase: { goType: 'NodePhase', enum: ['Pending', 'Running', 'Terminated'] },
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
        addresses: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
        daemonEndpoints: { always: {} },
        nodeInfo: { always: {} },
        volumesInUse: { goType: 'UniqueVolumeName' },
      },
    },
    NodeSwapStatus: {
      numbers: 'capacity',
      fields: {
        capacity: { pointer: true },
      },
    },
    NodeSystemInfo: {
      numbers:
        'machineID systemUUID bootID kernelVersion osImage containerRuntimeVersion kubeletVersion kubeProxyVersion operatingSystem architecture swap',
    },
    PortStatus: {
      numbers: 'port protocol error',
      fields: {
        protocol: { goType: 'Protocol', enum: ['SCTP', 'TCP', 'UDP'] },
        error: { pointer: true },
      },
    },
    ReplicationController: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    ReplicationControllerCondition: {
      numbers: 'type status lastTransitionTime reason message',
      fields: {
        type: { goType: 'ReplicationControllerConditionType' },
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
      },
    },
    ReplicationControllerSpec: {
      numbers: 'replicas selector template minReadySeconds',
      fields: {
        replicas: { pointer: true, default: 1 },
        selector: { mapType: 'atomic' },
        minReadySeconds: { default: 0 },
      },
    },
    ReplicationControllerStatus: {
      numbers:
        'replicas fullyLabeledReplicas observedGeneration readyReplicas availableReplicas conditions',
      fields: {
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
      },
    },
    ResourceQuota: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    ResourceQuotaSpec: {
      numbers: 'hard scopes scopeSelector',
      fields: {
        hard: { goWhole: 'ResourceList', quantity: true },
        scopes: { goType: 'ResourceQuotaScope', enum: RESOURCE_QUOTA_SCOPES },
      },
    },
    ResourceQuotaStatus: {
      numbers: 'hard used',
      fields: {
        hard: { goWhole: 'ResourceList', quantity: true },
        used: { goWhole: 'ResourceList', quantity: true },
      },
    },
    ScopeSelector: { numbers: 'matchExpressions', structType: 'atomic' },
    ScopedResourceSelectorRequirement: {
      numbers: 'scopeName operator values',
      fields: {
        scopeName: { goType: 'ResourceQuotaScope', enum: RESOURCE_QUOTA_SCOPES },
        operator: {
          goType: 'ScopeSelectorOperator',
          enum: ['DoesNotExist', 'Exists', 'In', 'NotIn'],
        },
      },
    },
    Secret: {
      numbers: 'metadata data type stringData immutable',
      fields: {
        type: { goType: 'SecretType' },
        immutable: { pointer: true },
      },
    },
    Service: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    ServiceAccount: {
      numbers: 'metadata secrets imagePullSecrets automountServiceAccountToken',
      fields: {
        secrets: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
        automountServiceAccountToken: { pointer: true },
      },
    },
    ServicePort: {
      numbers: 'name protocol port targetPort nodePort appProtocol',
      fields: {
        protocol: { goType: 'Protocol', enum: ['SCTP', 'TCP', 'UDP'], default: 'TCP' },
        appProtocol: { pointer: true },
      },
    },
    ServiceSpec: {
      numbers:
        'ports selector clusterIP type externalIPs sessionAffinity=7 loadBalancerIP loadBalancerSourceRanges externalName externalTrafficPolicy healthCheckNodePort publishNotReadyAddresses sessionAffinityConfig ipFamilyPolicy=17 clusterIPs ipFamilies allocateLoadBalancerNodePorts loadBalancerClass internalTrafficPolicy trafficDistribution',
      fields: {
        ports: {
          patchStrategy: 'merge',
          patchMergeKey: 'port',
          listMapKeys: ['port', 'protocol'],
          keyDefaults: { protocol: 'TCP' },
        },
        selector: { mapType: 'atomic' },
        type: {
          goType: 'ServiceType',
          enum: ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort'],
        },
        sessionAffinity: { goType: 'ServiceAffinity', enum: ['ClientIP', 'None'] },
        externalTrafficPolicy: {
          goType: 'ServiceExternalTrafficPolicy',
          enum: ['Cluster', 'Local'],
        },
        ipFamilyPolicy: {
          goType: 'IPFamilyPolicy',
          pointer: true,
          enum: ['PreferDualStack', 'RequireDualStack', 'SingleStack'],
        },
        ipFamilies: { goType: 'IPFamily', enum: ['', 'IPv4', 'IPv6'] },
        allocateLoadBalancerNodePorts: { pointer: true },
        loadBalancerClass: { pointer: true },
        internalTrafficPolicy: {
          goType: 'ServiceInternalTrafficPolicy',
          pointer: true,
          enum: ['Cluster', 'Local'],
        },
        trafficDistribution: { pointer: true },
      },
    },
    ServiceStatus: {
      numbers: 'loadBalancer conditions',
      fields: {
        loadBalancer: { always: {} },
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
      },
    },
    SessionAffinityConfig: { numbers: 'clientIP' },
    Taint: {
      numbers: 'key value effect timeAdded',
      fields: {
        effect: { goType: 'TaintEffect', enum: ['NoExecute', 'NoSchedule', 'PreferNoSchedule'] },
      },
    },
  },
};
