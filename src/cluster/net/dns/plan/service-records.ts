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

/** The records that do not depend on endpoints. A headless Service has none. */
export function serviceRecords(service: Service, zone: string): DnsRecord[] {
  const name = serviceName(service, zone);
  if (isAlias(service)) {
    const target = (service.spec?.externalName ?? '').toLowerCase().replace(/\.$/, '');
    return target === '' ? [] : [{ name, type: 'CNAME', target }];
  }
  return isHeadless(service) ? [] : clusterRecords(service, name);
}

/**
 * The records of the endpoints in a slice. The name of a headless Service resolves to all of them.
 */
export function sliceRecords(service: Service, slice: EndpointSlice, zone: string): DnsRecord[] {
  if (isAlias(service)) return [];
  const name = serviceName(service, zone);
  const ports = slice.ports ?? [];
  return (slice.endpoints ?? []).filter(isReady).flatMap((endpoint) =>
    endpoint.addresses.flatMap((address): DnsRecord[] => {
      const target = `${endpointLabel(endpoint, address)}.${name}`;
      return [
        ...(isHeadless(service) ? addressAndSrvRecords(name, { address, target, ports }) : []),
        addressRecord(target, address, { target, ports: numbersOf(ports) }),
        { name: reverseName(address), type: 'PTR', target },
      ];
    }),
  ); // SS-908: unready endpoints have no record, unless the Service publishes them
}

function clusterRecords(service: Service, name: string): DnsRecord[] {
  const { clusterIP = '', clusterIPs = [clusterIP], ports = [] } = service.spec ?? {};
  return clusterIPs
    .filter((address) => address !== '')
    .flatMap((address): DnsRecord[] => [
      ...addressAndSrvRecords(name, { address, target: name, ports }),
      { name: reverseName(address), type: 'PTR', target: name },
    ]);
}

/**
 * Empty records that make a namespace's `svc` and `pod` names exist, even if the namespace has no
 * Service or pod.
 */
export function namespaceRecords(namespace: string, zone: string): DnsRecord[] {
  return ['svc', 'pod'].map((kind) => ({ name: `${namespace}.${kind}.${zone}`, type: 'none' }));
}

/**
 * The DNS label of an endpoint: its hostname (SS-907), or else a label derived from its address
 * (SS-910).
 */
export function endpointLabel(endpoint: Endpoint, address: string): string {
  if (endpoint.hostname) return endpoint.hostname.toLowerCase();
  return address.replaceAll('.', '-').replaceAll(':', '-');
}

type Port = Pick<NonNullable<EndpointSlice['ports']>[number], 'name' | 'port' | 'protocol'>;

const numbersOf = (ports: readonly Port[]) => ports.flatMap(({ port }) => port ?? []);

/**
 * SS-909: builds the address and SRV records of a Service. The Service's name gets SRV records for
 * all ports, and each named port also gets its own name, `_port._protocol.NAME`.
 */
export function addressAndSrvRecords(
  name: string,
  { address, target, ports }: { address: string; target: string; ports: readonly Port[] },
): DnsRecord[] {
  const named = ports.flatMap(({ name: label, port, protocol = 'TCP' }) => {
    if (!label || port === undefined) return [];
    const ofPort = `_${label}._${protocol}.${name}`.toLowerCase();
    return addressRecord(ofPort, address, { target, ports: [port] });
  });
  return [addressRecord(name, address, { target, ports: numbersOf(ports) }), ...named];
}
