// Upstream type metadata for networking.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const networkingTypeFacts: GroupFacts = {
  models: ['V1IPAddress', 'V1ServiceCIDR', 'V1Ingress', 'V1IngressClass', 'V1NetworkPolicy'],
  types: {
    HTTPIngressPath: {
      numbers: 'path backend pathType',
      fields: {
        backend: { always: {} },
        pathType: {
          goType: 'PathType',
          enum: ['Exact', 'ImplementationSpecific', 'Prefix'],
          noDefault: true,
        },
      },
    },
    HTTPIngressRuleValue: { numbers: 'paths' },
    IPAddress: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    IPAddressSpec: {
      numbers: 'parentRef',
      fields: {
        parentRef: { omitEmpty: true, noDefault: true },
      },
    },
    IPBlock: { numbers: 'cidr except' },
    Ingress: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    IngressBackend: { numbers: 'resource=3 service' },
    IngressClass: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    IngressClassParametersReference: {
      numbers: 'apiGroup kind name scope namespace',
      fields: {
        apiGroup: { pointer: true },
        scope: { pointer: true },
        namespace: { pointer: true },
      },
    },
    IngressClassSpec: { numbers: 'controller parameters' },
    IngressLoadBalancerIngress: { numbers: 'ip hostname ports=4' },
    IngressLoadBalancerStatus: { numbers: 'ingress' },
    IngressPortStatus: {
      numbers: 'port protocol error',
      fields: {
        protocol: { goType: 'Protocol', enum: ['SCTP', 'TCP', 'UDP'] },
        error: { pointer: true },
      },
    },
    IngressRule: { numbers: 'host http=2.1' },
    IngressServiceBackend: {
      numbers: 'name port',
      fields: {
        port: { always: {} },
      },
    },
    IngressSpec: {
      numbers: 'defaultBackend tls rules ingressClassName',
      fields: {
        ingressClassName: { pointer: true },
      },
    },
    IngressStatus: {
      numbers: 'loadBalancer',
      fields: {
        loadBalancer: { always: {} },
      },
    },
    IngressTLS: { numbers: 'hosts secretName' },
    NetworkPolicy: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    NetworkPolicyEgressRule: { numbers: 'ports to' },
    NetworkPolicyIngressRule: { numbers: 'ports from' },
    NetworkPolicyPeer: { numbers: 'podSelector namespaceSelector ipBlock' },
    NetworkPolicyPort: {
      numbers: 'protocol port endPort',
      fields: {
        protocol: { goType: 'Protocol', pointer: true, enum: ['SCTP', 'TCP', 'UDP'] },
        port: { pointer: true },
        endPort: { pointer: true },
      },
    },
    NetworkPolicySpec: {
      numbers: 'podSelector ingress egress policyTypes',
      fields: {
        podSelector: { always: {} },
        policyTypes: { goType: 'PolicyType', enum: ['Egress', 'Ingress'] },
      },
    },
    ParentReference: {
      numbers: 'group resource namespace name',
      fields: {
        resource: { omitEmpty: true, noDefault: true },
        name: { omitEmpty: true, noDefault: true },
      },
    },
    ServiceBackendPort: { numbers: 'name number', structType: 'atomic' },
    ServiceCIDR: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    ServiceCIDRSpec: { numbers: 'cidrs' },
    ServiceCIDRStatus: {
      numbers: 'conditions',
      fields: {
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
      },
    },
  },
};
