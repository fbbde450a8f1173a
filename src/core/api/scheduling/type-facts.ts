// What upstream's sources say of the types of scheduling.k8s.io, beyond the client package.
import type { GroupFacts } from '../group-facts.ts';

export const schedulingFacts: GroupFacts = {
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
