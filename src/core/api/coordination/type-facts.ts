// Upstream type metadata for coordination.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const coordinationTypeFacts: GroupFacts = {
  models: ['V1Lease'],
  types: {
    Lease: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    LeaseSpec: {
      numbers:
        'holderIdentity leaseDurationSeconds acquireTime renewTime leaseTransitions strategy preferredHolder',
      fields: {
        holderIdentity: { pointer: true },
        leaseDurationSeconds: { pointer: true },
        leaseTransitions: { pointer: true },
        strategy: { goType: 'CoordinatedLeaseStrategy', pointer: true },
        preferredHolder: { pointer: true },
      },
    },
  },
};
