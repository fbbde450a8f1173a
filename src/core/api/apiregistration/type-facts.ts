// Upstream type metadata for apiregistration.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const apiregistrationTypeFacts: GroupFacts = {
  models: ['V1APIService'],
  types: {
    APIService: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    APIServiceCondition: {
      numbers: 'type status lastTransitionTime reason message',
      fields: {
        type: { goType: 'APIServiceConditionType' },
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
      },
    },
    APIServiceSpec: {
      numbers:
        'service group version insecureSkipTLSVerify caBundle groupPriorityMinimum=7 versionPriority',
      fields: {
        groupPriorityMinimum: { always: 0 },
        versionPriority: { always: 0 },
      },
    },
    APIServiceStatus: {
      numbers: 'conditions',
      fields: {
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
      },
    },
    ApiregistrationV1ServiceReference: {
      numbers: 'namespace name port',
      goName: 'ServiceReference',
      fields: {
        port: { pointer: true },
      },
    },
  },
};
