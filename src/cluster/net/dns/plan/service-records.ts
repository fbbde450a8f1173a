// The records of a Service and of each of its EndpointSlices (SS-906 … SS-912; Kubernetes DNS
// specification 1.1).
import { isReady } from '../../../../core/api/discovery/slices-of-service.ts';
import type { Endpoint, EndpointSlice, Service } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { addressRecord, reverseName, type DnsRecord } from './record.ts';

/** `nginx.default.svc.cluster.local`. */
function serviceName(service: Service, zone: string): string {
  return `${nameOf(service)}.${namespaceOf(service)}.svc.${zone}`.toLowerCase();
}

const isAlias = ({ spec }: Service) => spec?.type === 'ExternalName';
const isHeadless = ({ spec }: Service) => spec?.clusterIP === 'None';

/** Those that a Service has whatever its endpoints; a headless one has none. */
export function serviceRecords(service: Service, zone: string): DnsRecord[] {
  const name = serviceName(service, zone);
  if (isAlias(service)) {
    const target = (service.spec?.externalName ?? '').toLowerCase().replace(/\.$/, '');
    return target === '' ? [] : [{ name, type: 'CNAME', target }];
  }
  return isHeadless(service) ? [] : clusterRecords(service, name);
}

/** Those of the endpoints in a slice of `service`: only headless Services have them. */
export function sliceRecords(service: Service, slice: EndpointSlice, zone: string): DnsRecord[] {
  if (isAlias(service) || !isHeadless(service)) return [];
  const name = serviceName(service, zone);
  return (slice.endpoints ?? []).filter(isReady).flatMap((endpoint) =>
    endpoint.addresses.flatMap((address) => {
      const host = `${endpointLabel(endpoint, address)}.${name}`;
      const reverse = { name: reverseName(address), type: 'PTR' as const, target: host };
      return [
        addressRecord(name, address),
        addressRecord(host, address),
        ...portRecords(slice, { name, host }),
        ...(endpoint.hostname ? [reverse] : []),
      ];
    }),
  ); // SS-908: no name before it is ready, unless its Service says so
}

function clusterRecords(service: Service, name: string): DnsRecord[] {
  const addresses = service.spec?.clusterIPs ?? [service.spec?.clusterIP ?? ''];
  const records: DnsRecord[] = [];
  for (const address of addresses.filter((candidate) => candidate !== '')) {
    records.push(addressRecord(name, address));
    records.push({ name: reverseName(address), type: 'PTR', target: name });
  }
  for (const port of records.length === 0 ? [] : (service.spec?.ports ?? [])) {
    if (port.name === undefined || port.name === '') continue;
    const protocol = (port.protocol ?? 'TCP').toLowerCase();
    const srvName = `_${port.name}._${protocol}.${name}`.toLowerCase();
    records.push({ name: srvName, type: 'SRV', target: name, port: port.port });
  }
  return records;
}

/** SS-907; endpoints without a hostname are named after their address (SS-910). */
export function endpointLabel(endpoint: Endpoint, address: string): string {
  if (endpoint.hostname) return endpoint.hostname.toLowerCase();
  return address.replaceAll('.', '-').replaceAll(':', '-');
}

/** SS-909: named ports only. */
export function portRecords(
  slice: Pick<EndpointSlice, 'ports'>,
  { name, host }: { name: string; host: string },
): DnsRecord[] {
  return (slice.ports ?? []).flatMap((port) => {
    if (!port.name || port.port === undefined) return [];
    const srvName =
      `_${port.name}._${(port.protocol ?? 'TCP').toLowerCase()}.${name}`.toLowerCase();
    return [{ name: srvName, type: 'SRV' as const, target: host, port: port.port }];
  });
}
