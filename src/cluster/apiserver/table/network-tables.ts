// `kubectl get` of Services, Endpoints and EndpointSlices.
import type { Endpoints, EndpointSlice, Service } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { joinHostPort } from '../../../core/base/pure/text.ts';
import {
  ageColumn,
  ageOf,
  column,
  fieldDescription,
  formatLabels,
  nameColumn,
  shortList,
  loadBalancerAddresses,
  type KindTable,
} from './column.ts';

function externalText({ spec, status }: Service): string {
  const external = spec?.externalIPs ?? [];
  if (spec?.type === 'ExternalName') return spec.externalName ?? '';
  if (spec?.type !== 'LoadBalancer') return external.join(',') || '<none>';
  const points = loadBalancerAddresses(status?.loadBalancer?.ingress);
  return [...points, ...external].join(',') || '<pending>';
}

function portText({ spec }: Service): string {
  const ports = (spec?.ports ?? []).map(({ port, nodePort, protocol = 'TCP' }) =>
    nodePort ? `${port}:${nodePort}/${protocol}` : `${port}/${protocol}`,
  );
  return ports.join(',') || '<none>';
}

export const serviceTable: KindTable<Service> = {
  columns: [
    nameColumn,
    column('Type', fieldDescription('ServiceSpec', 'type')),
    column('Cluster-IP', fieldDescription('ServiceSpec', 'clusterIP')),
    column('External-IP', fieldDescription('ServiceSpec', 'externalIPs')),
    column('Port(s)', fieldDescription('ServiceSpec', 'ports')),
    ageColumn,
    column('Selector', fieldDescription('ServiceSpec', 'selector'), { wide: true }),
  ],
  cells: (service, nowMs) => [
    nameOf(service),
    service.spec?.type ?? '',
    service.spec?.clusterIPs?.[0] || service.spec?.clusterIP || '<none>',
    externalText(service),
    portText(service),
    ageOf(service, nowMs),
    formatLabels(service.spec?.selector),
  ],
};

function endpointAddresses({ subsets = [] }: Endpoints): string[] {
  return subsets.flatMap(({ addresses = [], ports = [] }) =>
    ports.length === 0
      ? addresses.map(({ ip }) => ip)
      : ports.flatMap(({ port }) => addresses.map(({ ip }) => joinHostPort(ip, port))),
  );
}

export const endpointsTable: KindTable<Endpoints> = {
  columns: [nameColumn, column('Endpoints', fieldDescription('Endpoints', 'subsets')), ageColumn],
  cells(endpoints, nowMs) {
    const whenEmpty = endpoints.subsets?.length ? '' : '<none>';
    const list = shortList(endpointAddresses(endpoints), whenEmpty);
    return [nameOf(endpoints), list, ageOf(endpoints, nowMs)];
  },
};

export const endpointSliceTable: KindTable<EndpointSlice> = {
  columns: [
    nameColumn,
    column('AddressType', fieldDescription('EndpointSlice', 'addressType')),
    column('Ports', fieldDescription('EndpointSlice', 'ports')),
    column('Endpoints', fieldDescription('EndpointSlice', 'endpoints')),
    ageColumn,
  ],
  cells(slice, nowMs) {
    const ports = (slice.ports ?? []).map(({ port, name }) => String(port ?? name ?? '*'));
    const addresses = (slice.endpoints ?? []).flatMap((endpoint) => endpoint.addresses);
    return [
      nameOf(slice),
      slice.addressType ?? '',
      shortList(ports, '<unset>'),
      shortList(addresses, '<unset>'),
      ageOf(slice, nowMs),
    ];
  },
};
