// Upstream type metadata for rbac.authorization.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const rbacTypeFacts: GroupFacts = {
  models: ['V1Role', 'V1ClusterRole', 'V1RoleBinding', 'V1ClusterRoleBinding'],
  types: {
    AggregationRule: { numbers: 'clusterRoleSelectors' },
    ClusterRole: {
      numbers: 'metadata rules aggregationRule',
      fields: {
        rules: { always: null },
      },
    },
    ClusterRoleBinding: {
      numbers: 'metadata subjects roleRef',
      fields: {
        roleRef: { always: {} },
      },
    },
    PolicyRule: { numbers: 'verbs apiGroups resources resourceNames nonResourceURLs' },
    RbacSubject: {
      numbers: 'kind apiGroup name namespace',
      goName: 'Subject',
      structType: 'atomic',
    },
    Role: {
      numbers: 'metadata rules',
      fields: {
        rules: { always: null },
      },
    },
    RoleBinding: {
      numbers: 'metadata subjects roleRef',
      fields: {
        roleRef: { always: {} },
      },
    },
    RoleRef: {
      numbers: 'apiGroup kind name',
      structType: 'atomic',
      fields: {
        apiGroup: { always: '' },
      },
    },
  },
};
