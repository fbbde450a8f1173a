// Upstream type metadata for autoscaling that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const autoscalingTypeFacts: GroupFacts = {
  models: ['V1Scale', 'V2HorizontalPodAutoscaler', 'V1HorizontalPodAutoscaler'],
  types: {
    ContainerResourceMetricSource: {
      numbers: 'name target container',
      fields: {
        name: { goType: 'ResourceName' },
      },
    },
    ContainerResourceMetricStatus: {
      numbers: 'name current container',
      fields: {
        name: { goType: 'ResourceName' },
      },
    },
    CrossVersionObjectReference: { numbers: 'kind name apiVersion' },
    CrossVersionObjectReferenceV1: {
      numbers: 'kind name apiVersion',
      goName: 'CrossVersionObjectReference',
      structType: 'atomic',
    },
    ExternalMetricSource: { numbers: 'metric target' },
    ExternalMetricStatus: { numbers: 'metric current' },
    HPAScalingPolicy: {
      numbers: 'type value periodSeconds',
      fields: {
        type: { goType: 'v2.HPAScalingPolicyType' },
      },
    },
    HPAScalingRules: {
      numbers: 'selectPolicy policies stabilizationWindowSeconds tolerance',
      fields: {
        selectPolicy: { goType: 'v2.ScalingPolicySelect', pointer: true },
        policies: { pointer: true },
        stabilizationWindowSeconds: { pointer: true },
        tolerance: { quantity: true, pointer: true },
      },
    },
    HorizontalPodAutoscaler: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    HorizontalPodAutoscalerBehavior: { numbers: 'scaleUp scaleDown' },
    HorizontalPodAutoscalerCondition: {
      numbers: 'type status lastTransitionTime reason message',
      fields: {
        type: { goType: 'v2.HorizontalPodAutoscalerConditionType' },
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
      },
    },
    HorizontalPodAutoscalerSpec: {
      numbers: 'scaleTargetRef minReplicas maxReplicas metrics behavior',
      fields: {
        scaleTargetRef: { always: {} },
        minReplicas: { pointer: true },
      },
    },
    HorizontalPodAutoscalerSpecV1: {
      numbers: 'scaleTargetRef minReplicas maxReplicas targetCPUUtilizationPercentage',
      goName: 'HorizontalPodAutoscalerSpec',
      fields: {
        scaleTargetRef: { always: {} },
        minReplicas: { pointer: true },
        targetCPUUtilizationPercentage: { pointer: true },
      },
    },
    HorizontalPodAutoscalerStatus: {
      numbers:
        'observedGeneration lastScaleTime currentReplicas desiredReplicas currentMetrics conditions',
      fields: {
        observedGeneration: { pointer: true },
        currentMetrics: { always: null },
        desiredReplicas: { always: 0 },
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
      },
    },
    HorizontalPodAutoscalerStatusV1: {
      numbers:
        'observedGeneration lastScaleTime currentReplicas desiredReplicas currentCPUUtilizationPercentage',
      goName: 'HorizontalPodAutoscalerStatus',
      fields: {
        observedGeneration: { pointer: true },
        currentReplicas: { always: 0 },
        desiredReplicas: { always: 0 },
        currentCPUUtilizationPercentage: { pointer: true },
      },
    },
    HorizontalPodAutoscalerV1: {
      numbers: 'metadata spec status',
      goName: 'HorizontalPodAutoscaler',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    MetricIdentifier: { numbers: 'name selector' },
    MetricSpec: {
      numbers: 'type object pods resource external containerResource=7',
      fields: {
        type: { goType: 'v2.MetricSourceType' },
      },
    },
    MetricStatus: {
      numbers: 'type object pods resource external containerResource=7',
      fields: {
        type: { goType: 'v2.MetricSourceType' },
      },
    },
    MetricTarget: {
      numbers: 'type value averageValue averageUtilization',
      fields: {
        type: { goType: 'v2.MetricTargetType' },
        value: { quantity: true, pointer: true },
        averageValue: { quantity: true, pointer: true },
        averageUtilization: { pointer: true },
      },
    },
    MetricValueStatus: {
      numbers: 'value averageValue averageUtilization',
      fields: {
        value: { quantity: true, pointer: true },
        averageValue: { quantity: true, pointer: true },
        averageUtilization: { pointer: true },
      },
    },
    ObjectMetricSource: { numbers: 'describedObject target metric' },
    ObjectMetricStatus: { numbers: 'metric current describedObject' },
    PodsMetricSource: { numbers: 'metric target' },
    PodsMetricStatus: { numbers: 'metric current' },
    ResourceMetricSource: {
      numbers: 'name target',
      fields: {
        name: { goType: 'ResourceName' },
      },
    },
    ResourceMetricStatus: {
      numbers: 'name current',
      fields: {
        name: { goType: 'ResourceName' },
      },
    },
    Scale: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    ScaleSpec: {
      numbers: 'replicas',
      fields: {
        replicas: { default: 0 },
      },
    },
    ScaleStatus: { numbers: 'replicas selector' },
  },
};
