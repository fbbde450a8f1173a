// Upstream type metadata for policy that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const policyTypeFacts: GroupFacts = {
  models: ['V1PodDisruptionBudget', 'V1Eviction'],
  types: {
    Eviction: { numbers: 'metadata deleteOptions' },
    PodDisruptionBudget: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    PodDisruptionBudgetSpec: {
      numbers: 'minAvailable selector maxUnavailable unhealthyPodEvictionPolicy',
      fields: {
        minAvailable: { pointer: true },
        selector: { patchStrategy: 'replace' },
        maxUnavailable: { pointer: true },
        unhealthyPodEvictionPolicy: {
          goType: 'UnhealthyPodEvictionPolicyType',
          pointer: true,
          enum: ['AlwaysAllow', 'IfHealthyBudget'],
        },
      },
    },
    PodDisruptionBudgetStatus: {
      numbers:
        'observedGeneration disruptedPods disruptionsAllowed currentHealthy desiredHealthy expectedPods conditions',
      fields: {
        currentHealthy: { always: 0 },
        desiredHealthy: { always: 0 },
        disruptionsAllowed: { always: 0 },
        expectedPods: { always: 0 },
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
      },
    },
  },
};
