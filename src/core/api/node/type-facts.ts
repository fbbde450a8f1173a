// What upstream's sources say of the types of node.k8s.io, beyond the client package.
import type { GroupFacts } from '../group-facts.ts';

export const nodeFacts: GroupFacts = {
  models: ['V1RuntimeClass'],
  types: {
    Overhead: {
      numbers: 'podFixed',
      fields: {
        podFixed: { goWhole: 'ResourceList', quantity: true },
      },
    },
    RuntimeClass: { numbers: 'metadata handler overhead scheduling' },
    Scheduling: {
      numbers: 'nodeSelector tolerations',
      fields: {
        nodeSelector: { mapType: 'atomic' },
      },
    },
  },
};
