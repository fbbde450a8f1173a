// The DNS records of a ServiceImport (Kubernetes DNS-based multicluster service discovery 1.0.0).
// Beyond that specification, two more kinds of names resolve to a member in whichever cluster it
// runs.
import { isReady } from '../../../../core/api/discovery/slices-of-service.ts';
import type { EndpointSlice } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import {
  LINKED_LABEL,
  SOURCE_CLUSTER_LABEL,
  type ServiceImport,
} from '../../../../core/api/multicluster/service-resources.ts';
import { addressRecord, CLUSTERSET_ZONE, reverseName, type DnsRecord } from './record.ts';
import { endpointLabel, addressAndSrvRecords } from './service-records.ts';

const nameIn = (zone: string, service: ServiceImport) =>
  `${nameOf(service)}.${namespaceOf(service)}.svc.${zone}`;

const isLinked = ({ metadata }: EndpointSlice) => metadata.labels?.[LINKED_LABEL] !== undefined;

/** The `clusterset.local` records of a ServiceImport. `slices` are its EndpointSlices. */
export function importRecords(
  service: ServiceImport,
  slices: readonly EndpointSlice[],
): DnsRecord[] {
  const name = nameIn(CLUSTERSET_ZONE, service);
  const { type, ips = [], ports = [] } = service.spec ?? {};
  if (type === 'Headless') return slices.flatMap((slice) => headlessRecords(slice, name));
  // No PTR record: the address already has one through a Service of this cluster.
  return ips.flatMap((address) => addressAndSrvRecords(name, { address, target: name, ports }));
}

function headlessRecords(slice: EndpointSlice, name: string): DnsRecord[] {
  const cluster = slice.metadata.labels?.[SOURCE_CLUSTER_LABEL]?.toLowerCase();
  if (!cluster) return [];
  return (slice.endpoints ?? []).filter(isReady).flatMap((endpoint) =>
    endpoint.addresses.flatMap((address) => {
      const host = `${endpointLabel(endpoint, address)}.${cluster}.${name}`;
      const reverse = { name: reverseName(address), type: 'PTR' as const, target: host };
      return [
        ...addressAndSrvRecords(name, { address, target: host, ports: slice.ports ?? [] }),
        addressRecord(host, address),
        ...(endpoint.hostname ? [addressRecord(`${endpoint.hostname}.${name}`, address)] : []),
        ...(endpoint.hostname && isLinked(slice) ? [reverse] : []),
      ];
    }),
  );
}

/**
 * Local-zone records for the members that run only in other clusters, for a headless Service that
 * this cluster exports too. `own` are the local Service's EndpointSlices, and `imported` are the
 * ServiceImport's.
 */
export function remoteOnlyPodRecords(
  service: ServiceImport,
  { own, imported }: { own: readonly EndpointSlice[]; imported: readonly EndpointSlice[] },
  zone: string,
): DnsRecord[] {
  const endpointsOf = (slices: readonly EndpointSlice[]) =>
    slices.flatMap(({ endpoints }) => endpoints ?? []);
  // Collect the local hostnames, including those of starting pods. Such a pod has no record yet,
  // and its name must not resolve to a remote pod meanwhile.
  const here = new Set(
    endpointsOf(own)
      .filter((endpoint) => isReady(endpoint) || endpoint.conditions?.terminating !== true)
      .map(({ hostname }) => hostname),
  );
  return endpointsOf(imported.filter(isLinked))
    .filter((endpoint) => isReady(endpoint) && endpoint.hostname && !here.has(endpoint.hostname))
    .flatMap(({ hostname, addresses }) =>
      addresses.map((address) => addressRecord(`${hostname}.${nameIn(zone, service)}`, address)),
    );
}
