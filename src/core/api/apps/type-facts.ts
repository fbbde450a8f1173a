// Upstream type metadata for apps that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const appsTypeFacts: GroupFacts = {
  models: ['V1StatefulSet', 'V1Deployment', 'V1ReplicaSet', 'V1DaemonSet', 'V1ControllerRevision'],
  types: {
    ControllerRevision: { numbers: 'metadata data revision' },
    DaemonSet: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    DaemonSetCondition: {
      numbers: 'type status lastTransitionTime reason message',
      fields: {
        type: { goType: 'DaemonSetConditionType' },
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
      },
    },
    DaemonSetSpec: {
      numbers: 'selector template updateStrategy minReadySeconds revisionHistoryLimit=6',
      fields: {
        selector: { noDefault: true },
        template: { always: {} },
        updateStrategy: { always: {} },
        revisionHistoryLimit: { pointer: true },
      },
    },
    DaemonSetStatus: {
      numbers:
        'currentNumberScheduled numberMisscheduled desiredNumberScheduled numberReady observedGeneration updatedNumberScheduled numberAvailable numberUnavailable collisionCount conditions',
      fields: {
        collisionCount: { pointer: true },
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
      },
    },
    DaemonSetUpdateStrategy: {
      numbers: 'type rollingUpdate',
      fields: {
        type: { goType: 'DaemonSetUpdateStrategyType', enum: ['OnDelete', 'RollingUpdate'] },
      },
    },
    Deployment: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    DeploymentCondition: {
      numbers: 'type status reason=4 message lastUpdateTime lastTransitionTime',
      fields: {
        type: { goType: 'DeploymentConditionType' },
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
        lastUpdateTime: { always: null },
      },
    },
    DeploymentSpec: {
      numbers:
        'replicas selector template strategy minReadySeconds revisionHistoryLimit paused progressDeadlineSeconds=9',
      fields: {
        replicas: { pointer: true },
        selector: { noDefault: true },
        template: { always: {} },
        strategy: { always: {}, patchStrategy: 'retainKeys' },
        revisionHistoryLimit: { pointer: true },
        progressDeadlineSeconds: { pointer: true },
      },
    },
    DeploymentStatus: {
      numbers:
        'observedGeneration replicas updatedReplicas availableReplicas unavailableReplicas conditions readyReplicas collisionCount terminatingReplicas',
      fields: {
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
        collisionCount: { pointer: true },
        terminatingReplicas: { pointer: true },
      },
    },
    DeploymentStrategy: {
      numbers: 'type rollingUpdate',
      fields: {
        type: { goType: 'DeploymentStrategyType', enum: ['Recreate', 'RollingUpdate'] },
      },
    },
    ReplicaSet: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    ReplicaSetCondition: {
      numbers: 'type status lastTransitionTime reason message',
      fields: {
        type: { goType: 'ReplicaSetConditionType' },
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
      },
    },
    ReplicaSetSpec: {
      numbers: 'replicas selector template minReadySeconds',
      fields: {
        replicas: { pointer: true },
        selector: { noDefault: true },
        template: { always: {} },
      },
    },
    ReplicaSetStatus: {
      numbers:
        'replicas fullyLabeledReplicas observedGeneration readyReplicas availableReplicas conditions terminatingReplicas',
      fields: {
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
        terminatingReplicas: { pointer: true },
      },
    },
    RollingUpdateDaemonSet: {
      numbers: 'maxUnavailable maxSurge',
      fields: {
        maxUnavailable: { pointer: true },
        maxSurge: { pointer: true },
      },
    },
    RollingUpdateDeployment: {
      numbers: 'maxUnavailable maxSurge',
      fields: {
        maxUnavailable: { pointer: true },
        maxSurge: { pointer: true },
      },
    },
    RollingUpdateStatefulSetStrategy: {
      numbers: 'partition maxUnavailable',
      fields: {
        partition: { pointer: true },
        maxUnavailable: { pointer: true },
      },
    },
    StatefulSet: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    StatefulSetCondition: {
      numbers: 'type status lastTransitionTime reason message',
      fields: {
        type: { goType: 'StatefulSetConditionType' },
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
      },
    },
    StatefulSetOrdinals: {
      numbers: 'start',
      fields: {
        start: { always: 0 },
      },
    },
    StatefulSetPersistentVolumeClaimRetentionPolicy: {
      numbers: 'whenDeleted whenScaled',
      fields: {
        whenDeleted: { goType: 'PersistentVolumeClaimRetentionPolicyType' },
        whenScaled: { goType: 'PersistentVolumeClaimRetentionPolicyType' },
      },
    },
    StatefulSetSpec: {
      numbers:
        'replicas selector template volumeClaimTemplates serviceName podManagementPolicy updateStrategy revisionHistoryLimit minReadySeconds persistentVolumeClaimRetentionPolicy ordinals',
      fields: {
        replicas: { pointer: true },
        selector: { noDefault: true },
        template: { always: {} },
        updateStrategy: { always: {} },
        podManagementPolicy: {
          goType: 'PodManagementPolicyType',
          enum: ['OrderedReady', 'Parallel'],
        },
        serviceName: { always: '' },
        revisionHistoryLimit: { pointer: true },
      },
    },
    StatefulSetStatus: {
      numbers:
        'observedGeneration replicas readyReplicas currentReplicas updatedReplicas currentRevision updateRevision collisionCount=9 conditions availableReplicas',
      fields: {
        collisionCount: { pointer: true },
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
        availableReplicas: { always: 0 },
      },
    },
    StatefulSetUpdateStrategy: {
      numbers: 'type rollingUpdate',
      fields: {
        type: { goType: 'StatefulSetUpdateStrategyType', enum: ['OnDelete', 'RollingUpdate'] },
      },
    },
  },
};
