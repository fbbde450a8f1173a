// Upstream type metadata for node.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const nodeTypeFacts: GroupFacts = {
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
