// Upstream type metadata for certificates.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';
import { KEY_USAGES } from './key-usages.ts';

export const certificatesTypeFacts: GroupFacts = {
  models: ['V1CertificateSigningRequest'],
  types: {
    CertificateSigningRequest: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    CertificateSigningRequestCondition: {
      numbers: 'type reason message lastUpdateTime lastTransitionTime status',
      fields: {
        type: { goType: 'RequestConditionType' },
        status: { goType: 'ConditionStatus' },
      },
    },
    CertificateSigningRequestSpec: {
      numbers: 'request username uid groups usages extra signerName expirationSeconds',
      fields: {
        usages: { goType: 'KeyUsage', enum: KEY_USAGES },
        expirationSeconds: { pointer: true },
      },
    },
    CertificateSigningRequestStatus: {
      numbers: 'conditions certificate',
      fields: {
        conditions: { listMapKeys: ['type'] },
      },
    },
  },
};
