// Upstream type metadata for flowcontrol.apiserver.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const flowcontrolTypeFacts: GroupFacts = {
  models: ['V1FlowSchema', 'V1PriorityLevelConfiguration'],
  types: {
    ExemptPriorityLevelConfiguration: {
      numbers: 'nominalConcurrencyShares lendablePercent',
      fields: {
        nominalConcurrencyShares: { pointer: true },
        lendablePercent: { pointer: true },
      },
    },
    FlowDistinguisherMethod: {
      numbers: 'type',
      fields: {
        type: { goType: 'FlowDistinguisherMethodType' },
      },
    },
    FlowSchema: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    FlowSchemaCondition: {
      numbers: 'type status lastTransitionTime reason message',
      fields: {
        type: { goType: 'FlowSchemaConditionType' },
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
      },
    },
    FlowSchemaSpec: {
      numbers: 'priorityLevelConfiguration matchingPrecedence distinguisherMethod rules',
      fields: {
        matchingPrecedence: { always: 0 },
        priorityLevelConfiguration: { always: {} },
      },
    },
    FlowSchemaStatus: {
      numbers: 'conditions',
      fields: {
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
      },
    },
    FlowSchemaSubject: { numbers: 'kind user group serviceAccount', goName: 'Subject' },
    GroupSubject: { numbers: 'name' },
    LimitResponse: {
      numbers: 'type queuing',
      fields: {
        type: { goType: 'LimitResponseType' },
      },
    },
    LimitedPriorityLevelConfiguration: {
      numbers: 'nominalConcurrencyShares limitResponse lendablePercent borrowingLimitPercent',
      fields: {
        nominalConcurrencyShares: { pointer: true },
        limitResponse: { always: {} },
        lendablePercent: { pointer: true },
        borrowingLimitPercent: { pointer: true },
      },
    },
    NonResourcePolicyRule: {
      numbers: 'verbs nonResourceURLs=6',
      fields: {
        verbs: { listType: 'set' },
        nonResourceURLs: { listType: 'set' },
      },
    },
    PolicyRulesWithSubjects: { numbers: 'subjects resourceRules nonResourceRules' },
    PriorityLevelConfiguration: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    PriorityLevelConfigurationCondition: {
      numbers: 'type status lastTransitionTime reason message',
      fields: {
        type: { goType: 'PriorityLevelConfigurationConditionType' },
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
      },
    },
    PriorityLevelConfigurationReference: { numbers: 'name' },
    PriorityLevelConfigurationSpec: {
      numbers: 'type limited exempt',
      fields: {
        type: { goType: 'PriorityLevelEnablement' },
      },
    },
    PriorityLevelConfigurationStatus: {
      numbers: 'conditions',
      fields: {
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
      },
    },
    QueuingConfiguration: {
      numbers: 'queues handSize queueLengthLimit',
      fields: {
        handSize: { always: 0 },
        queueLengthLimit: { always: 0 },
        queues: { always: 0 },
      },
    },
    ResourcePolicyRule: {
      numbers: 'verbs apiGroups resources clusterScope namespaces',
      fields: {
        verbs: { listType: 'set' },
        apiGroups: { listType: 'set' },
        resources: { listType: 'set' },
        namespaces: { always: null, listType: 'set' },
      },
    },
    ServiceAccountSubject: { numbers: 'namespace name' },
    UserSubject: { numbers: 'name' },
  },
};
