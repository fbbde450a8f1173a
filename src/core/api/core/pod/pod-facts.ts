// Upstream type metadata for pods that the client package lacks.
import type { GroupFacts } from '../../group-facts.ts';

export const podTypeFacts: GroupFacts = {
  models: ['V1Pod', 'V1PodTemplate', 'V1Binding'],
  types: {
    Affinity: { numbers: 'nodeAffinity podAffinity podAntiAffinity' },
    Binding: {
      numbers: 'metadata target',
      fields: {
        target: { always: {} },
      },
    },
    ContainerExtendedResourceRequest: { numbers: 'containerName resourceName requestName' },
    HostAlias: { numbers: 'ip hostnames' },
    HostIP: { numbers: 'ip' },
    NodeAffinity: {
      numbers:
        'requiredDuringSchedulingIgnoredDuringExecution preferredDuringSchedulingIgnoredDuringExecution',
    },
    NodeAllocatableResourceClaimStatus: {
      numbers: 'resourceClaimName containers resources',
      fields: {
        containers: { listType: 'set' },
        resources: { quantity: true },
      },
    },
    Pod: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    PodAffinity: {
      numbers:
        'requiredDuringSchedulingIgnoredDuringExecution preferredDuringSchedulingIgnoredDuringExecution',
    },
    PodAffinityTerm: {
      numbers:
        'labelSelector namespaces topologyKey namespaceSelector matchLabelKeys mismatchLabelKeys',
    },
    PodAntiAffinity: {
      numbers:
        'requiredDuringSchedulingIgnoredDuringExecution preferredDuringSchedulingIgnoredDuringExecution',
    },
    PodCondition: {
      numbers: 'type status lastProbeTime lastTransitionTime reason message observedGeneration',
      fields: {
        type: { goType: 'PodConditionType' },
        status: { goType: 'ConditionStatus' },
        lastProbeTime: { always: null },
        lastTransitionTime: { always: null },
      },
    },
    PodDNSConfig: { numbers: 'nameservers searches options' },
    PodDNSConfigOption: {
      numbers: 'name value',
      fields: {
        value: { pointer: true },
      },
    },
    PodExtendedResourceClaimStatus: { numbers: 'requestMappings resourceClaimName' },
    PodIP: { numbers: 'ip' },
    PodOS: {
      numbers: 'name',
      fields: {
        name: { goType: 'OSName' },
      },
    },
    PodReadinessGate: {
      numbers: 'conditionType',
      fields: {
        conditionType: { goType: 'PodConditionType' },
      },
    },
    PodResourceClaim: {
      numbers: 'name resourceClaimName=3 resourceClaimTemplateName',
      fields: {
        resourceClaimName: { pointer: true },
        resourceClaimTemplateName: { pointer: true },
      },
    },
    PodResourceClaimStatus: {
      numbers: 'name resourceClaimName',
      fields: {
        resourceClaimName: { pointer: true },
      },
    },
    PodSchedulingGate: { numbers: 'name' },
    PodSchedulingGroup: {
      numbers: 'podGroupName',
      fields: {
        podGroupName: { pointer: true },
      },
    },
    PodSecurityContext: {
      numbers:
        'seLinuxOptions runAsUser runAsNonRoot supplementalGroups fsGroup runAsGroup sysctls windowsOptions fsGroupChangePolicy seccompProfile appArmorProfile supplementalGroupsPolicy seLinuxChangePolicy',
      fields: {
        runAsUser: { pointer: true },
        runAsNonRoot: { pointer: true },
        fsGroup: { pointer: true },
        runAsGroup: { pointer: true },
        fsGroupChangePolicy: {
          goType: 'PodFSGroupChangePolicy',
          pointer: true,
          enum: ['Always', 'OnRootMismatch'],
        },
        supplementalGroupsPolicy: {
          goType: 'SupplementalGroupsPolicy',
          pointer: true,
          enum: ['Merge', 'Strict'],
        },
        seLinuxChangePolicy: { goType: 'PodSELinuxChangePolicy', pointer: true },
      },
    },
    PodSpec: {
      numbers:
        'volumes containers restartPolicy terminationGracePeriodSeconds activeDeadlineSeconds dnsPolicy nodeSelector serviceAccountName serviceAccount nodeName hostNetwork hostPID hostIPC securityContext imagePullSecrets hostname subdomain affinity schedulerName initContainers automountServiceAccountToken tolerations hostAliases priorityClassName priority dnsConfig shareProcessNamespace readinessGates runtimeClassName enableServiceLinks preemptionPolicy overhead topologySpreadConstraints ephemeralContainers setHostnameAsFQDN os hostUsers schedulingGates resourceClaims resources hostnameOverride schedulingGroup=43',
      fields: {
        volumes: {
          patchStrategy: 'merge,retainKeys',
          patchMergeKey: 'name',
          listMapKeys: ['name'],
        },
        containers: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
        restartPolicy: { goType: 'RestartPolicy', enum: ['Always', 'Never', 'OnFailure'] },
        terminationGracePeriodSeconds: { pointer: true },
        activeDeadlineSeconds: { pointer: true },
        dnsPolicy: {
          goType: 'DNSPolicy',
          enum: ['ClusterFirst', 'ClusterFirstWithHostNet', 'Default', 'None'],
        },
        nodeSelector: { mapType: 'atomic' },
        imagePullSecrets: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
        initContainers: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
        automountServiceAccountToken: { pointer: true },
        hostAliases: { patchStrategy: 'merge', patchMergeKey: 'ip', listMapKeys: ['ip'] },
        priority: { pointer: true },
        shareProcessNamespace: { pointer: true },
        runtimeClassName: { pointer: true },
        enableServiceLinks: { pointer: true },
        preemptionPolicy: {
          goType: 'PreemptionPolicy',
          pointer: true,
          enum: ['Never', 'PreemptLowerPriority'],
        },
        overhead: { goWhole: 'ResourceList', quantity: true },
        topologySpreadConstraints: {
          patchStrategy: 'merge',
          patchMergeKey: 'topologyKey',
          listMapKeys: ['topologyKey', 'whenUnsatisfiable'],
        },
        ephemeralContainers: {
          patchStrategy: 'merge',
          patchMergeKey: 'name',
          listMapKeys: ['name'],
        },
        setHostnameAsFQDN: { pointer: true },
        hostUsers: { pointer: true },
        schedulingGates: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
        resourceClaims: {
          patchStrategy: 'merge,retainKeys',
          patchMergeKey: 'name',
          listMapKeys: ['name'],
        },
        hostnameOverride: { pointer: true },
      },
    },
    PodStatus: {
      numbers:
        'phase conditions message reason hostIP podIP startTime containerStatuses qosClass initContainerStatuses nominatedNodeName podIPs ephemeralContainerStatuses resize resourceClaimStatuses hostIPs observedGeneration extendedResourceClaimStatus allocatedResources resources nodeAllocatableResourceClaimStatuses',
      fields: {
        phase: {
          goType: 'PodPhase',
          enum: ['Failed', 'Pending', 'Running', 'Succeeded', 'Unknown'],
        },
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
        qosClass: { goType: 'PodQOSClass', enum: ['BestEffort', 'Burstable', 'Guaranteed'] },
        podIPs: { patchStrategy: 'merge', patchMergeKey: 'ip', listMapKeys: ['ip'] },
        resize: { goType: 'PodResizeStatus' },
        resourceClaimStatuses: {
          patchStrategy: 'merge,retainKeys',
          patchMergeKey: 'name',
          listMapKeys: ['name'],
        },
        hostIPs: { patchStrategy: 'merge', patchMergeKey: 'ip' },
        allocatedResources: { goWhole: 'ResourceList', quantity: true },
      },
    },
    PodTemplate: {
      numbers: 'metadata template',
      fields: {
        template: { always: {} },
      },
    },
    PodTemplateSpec: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
        metadata: { always: {} },
      },
    },
    PreferredSchedulingTerm: {
      numbers: 'weight preference',
      fields: {
        preference: { always: {} },
      },
    },
    Sysctl: { numbers: 'name value' },
    Toleration: {
      numbers: 'key operator value effect tolerationSeconds',
      fields: {
        operator: { goType: 'TolerationOperator', enum: ['Equal', 'Exists', 'Gt', 'Lt'] },
        effect: { goType: 'TaintEffect', enum: ['NoExecute', 'NoSchedule', 'PreferNoSchedule'] },
        tolerationSeconds: { pointer: true },
      },
    },
    TopologySpreadConstraint: {
      numbers:
        'maxSkew topologyKey whenUnsatisfiable labelSelector minDomains nodeAffinityPolicy nodeTaintsPolicy matchLabelKeys',
      fields: {
        whenUnsatisfiable: {
          goType: 'UnsatisfiableConstraintAction',
          enum: ['DoNotSchedule', 'ScheduleAnyway'],
        },
        minDomains: { pointer: true },
        nodeAffinityPolicy: {
          goType: 'NodeInclusionPolicy',
          pointer: true,
          enum: ['Honor', 'Ignore'],
        },
        nodeTaintsPolicy: {
          goType: 'NodeInclusionPolicy',
          pointer: true,
          enum: ['Honor', 'Ignore'],
        },
      },
    },
    WeightedPodAffinityTerm: {
      numbers: 'weight podAffinityTerm',
      fields: {
        podAffinityTerm: { always: {} },
      },
    },
  },
};
