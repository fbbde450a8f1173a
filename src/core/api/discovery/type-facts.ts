// Upstream type metadata for discovery.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const discoveryTypeFacts: GroupFacts = {
  models: ['V1EndpointSlice'],
  types: {
    Endpoint: {
      numbers: 'addresses conditions hostname targetRef deprecatedTopology nodeName zone hints',
      fields: {
        addresses: { listType: 'set' },
        conditions: { always: {} },
        hostname: { pointer: true },
        nodeName: { pointer: true },
        zone: { pointer: true },
      },
    },
    EndpointConditions: {
      numbers: 'ready serving terminating',
      fields: {
        ready: { pointer: true },
        serving: { pointer: true },
        terminating: { pointer: true },
      },
    },
    EndpointHints: { numbers: 'forZones forNodes' },
    EndpointSlice: {
      numbers: 'metadata endpoints ports addressType',
      fields: {
        endpoints: { always: null },
        ports: { always: null },
        addressType: { goType: 'AddressType', enum: ['FQDN', 'IPv4', 'IPv6'] },
      },
    },
    EndpointSlicePort: {
      numbers: 'name protocol port appProtocol',
      goName: 'EndpointPort',
      structType: 'atomic',
      fields: {
        name: { pointer: true },
        protocol: { goType: 'Protocol', pointer: true, enum: ['SCTP', 'TCP', 'UDP'] },
        port: { pointer: true },
        appProtocol: { pointer: true },
      },
    },
    ForNode: { numbers: 'name' },
    ForZone: { numbers: 'name' },
  },
};
