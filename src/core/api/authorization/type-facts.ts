// Upstream type metadata for authorization.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const authorizationTypeFacts: GroupFacts = {
  models: [
    'V1SubjectAccessReview',
    'V1SelfSubjectAccessReview',
    'V1SelfSubjectRulesReview',
    'V1LocalSubjectAccessReview',
  ],
  types: {
    FieldSelectorAttributes: { numbers: 'rawSelector requirements' },
    FieldSelectorRequirement: {
      numbers: 'key operator values',
      fields: {
        operator: { goType: 'FieldSelectorOperator' },
      },
    },
    LabelSelectorAttributes: { numbers: 'rawSelector requirements' },
    LocalSubjectAccessReview: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    NonResourceAttributes: { numbers: 'path verb' },
    NonResourceRule: { numbers: 'verbs nonResourceURLs' },
    ResourceAttributes: {
      numbers: 'namespace verb group version resource subresource name fieldSelector labelSelector',
    },
    ResourceRule: { numbers: 'verbs apiGroups resources resourceNames' },
    SelfSubjectAccessReview: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    SelfSubjectAccessReviewSpec: { numbers: 'resourceAttributes nonResourceAttributes' },
    SelfSubjectRulesReview: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    SelfSubjectRulesReviewSpec: { numbers: 'namespace' },
    SubjectAccessReview: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    SubjectAccessReviewSpec: {
      numbers: 'resourceAttributes nonResourceAttributes user groups extra uid',
    },
    SubjectAccessReviewStatus: { numbers: 'allowed reason evaluationError denied' },
    SubjectRulesReviewStatus: {
      numbers: 'resourceRules nonResourceRules incomplete evaluationError',
    },
  },
};
