// Upstream type metadata for scheduling.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const schedulingTypeFacts: GroupFacts = {
  models: ['V1PriorityClass'],
  types: {
    PriorityClass: {
      numbers: 'metadata value globalDefault description preemptionPolicy',
      fields: {
        value: { always: 0 },
        preemptionPolicy: {
          goType: 'PreemptionPolicy',
          pointer: true,
          enum: ['Never', 'PreemptLowerPriority'],
        },
      },
    },
  },
};
