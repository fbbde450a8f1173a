// Upstream type metadata for authentication.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const authenticationTypeFacts: GroupFacts = {
  models: ['AuthenticationV1TokenRequest', 'V1TokenReview', 'V1SelfSubjectReview'],
  types: {
    BoundObjectReference: {
      numbers: 'kind apiVersion name uid',
      fields: {
        uid: { goType: 'types.UID' },
      },
    },
    SelfSubjectReview: {
      numbers: 'metadata status',
      fields: {
        status: { always: {} },
      },
    },
    SelfSubjectReviewStatus: {
      numbers: 'userInfo',
      fields: {
        userInfo: { always: {} },
      },
    },
    TokenRequest: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    TokenRequestSpec: {
      numbers: 'audiences boundObjectRef=3 expirationSeconds',
      fields: {
        expirationSeconds: { pointer: true },
      },
    },
    TokenRequestStatus: {
      numbers: 'token expirationTimestamp',
      fields: {
        token: { always: '' },
      },
    },
    TokenReview: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    TokenReviewSpec: {
      numbers: 'token audiences',
      fields: {
        token: { omitEmpty: true, noDefault: true },
      },
    },
    TokenReviewStatus: {
      numbers: 'authenticated user error audiences',
      fields: {
        user: { always: {} },
      },
    },
    UserInfo: { numbers: 'username uid groups extra' },
  },
};
