// Allocates cluster IPs and node ports. Used values are read from the stored Services; only those
// of writes in progress are reserved separately, so that two writes cannot collide.
import { validateAllocation } from '../../../core/api/core/service/service-address-validation.ts';
import type { Service, ServiceSpec } from '../../../core/api/generated/types.ts';
import { fieldPath, invalidValue } from '../../../core/api/meta/field-errors.ts';
import { ipv4Text, ipv4Number } from '../../../core/api/meta/ip-address.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { internalError, invalid } from '../../../core/api/meta/status-error.ts';
import { ipAddresses } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { services } from '../../../core/api/resources.ts';
import type { Random } from '../../../core/base/random.ts';
import type { Store } from '../../storage/store.ts';
import type { RequestInfo } from '../request-info.ts';
import { parseRange, type IpRange } from './ip-range.ts';
import { objectKey } from './object-keys.ts';
import { portKey, createIpOrPortInUseCheck } from './service-values.ts';

export interface Allocation {
  /** Call this once the write has ended, whether it succeeded or failed. */
  settle(): void;
}

export interface AllocationTarget {
  readonly resource: ResourceDefinition;
  readonly info: Pick<RequestInfo, 'subresource'>;
}

export interface ServiceAllocator {
  /**
   * Fills the addresses and ports of a Service; does nothing for other kinds. Throws 422 and 500.
   */
  allocate(
    target: AllocationTarget,
    object: KubernetesObject,
    old: KubernetesObject | undefined,
  ): Allocation;
}

export interface ServiceAllocatorOptions {
  readonly store: Store;
  readonly random: Random;
  /** The CIDR of cluster IPs, such as `10.96.0.0/12`. */
  readonly clusterIpRange: string;
}

const NODE_PORT_MIN = 30_000;
const NODE_PORT_MAX = 32_767;
/** Host numbers that are allocated only on request: those of the API server and the DNS server. */
const RESERVED_HOSTS: readonly number[] = [1, 10];
const TRIES = 10_000;
const NOTHING: Allocation = { settle: () => {} };

export function createServiceAllocator(options: ServiceAllocatorOptions): ServiceAllocator {
  const underWay = new Set<string>();
  const isStored = createIpOrPortInUseCheck(options.store);
  const isUsed = (value: string) => underWay.has(value) || isStored(value);
  const range = parseRange(options.clusterIpRange);
  return {
    allocate(target, object, old) {
      if (target.resource !== services || target.info.subresource !== '') return NOTHING;
      const taken: string[] = [];
      const settle = () => taken.forEach((value) => underWay.delete(value));
      const take = (value: string) => {
        underWay.add(value);
        taken.push(value);
      };
      try {
        fill(object as Service, old as Service | undefined, { ...options, range, isUsed, take });
        return { settle };
      } catch (error) {
        settle();
        throw error;
      }
    },
  };
}

interface Pool {
  readonly store: Store;
  readonly random: Random;
  readonly range: IpRange;
  /** True if an address or port is in use, including by the Service that is being written. */
  readonly isUsed: (value: string) => boolean;
  readonly take: (value: string) => void;
}

function fill(service: Service, old: Service | undefined, pool: Pool): void {
  const { spec } = service;
  if (!spec || spec.type === 'ExternalName') return;
  const causes = old ? [] : validateAllocation(spec);
  if (causes.length > 0) throw invalid(SERVICE_KIND, service.metadata.name ?? '', causes);
  fillClusterIp(service, old, pool);
  const wantsPorts =
    spec.type === 'NodePort' ||
    (spec.type === 'LoadBalancer' && spec.allocateLoadBalancerNodePorts !== false);
  if (spec.type === 'NodePort' || spec.type === 'LoadBalancer') {
    if (old) changeNodePorts(service, old, { ...pool, wantsPorts });
    else fillNodePorts(service, { ...pool, wantsPorts });
  }
  if (spec.type === 'LoadBalancer' && spec.externalTrafficPolicy === 'Local') {
    fillHealthCheckPort(spec, old?.spec, pool);
  }
}

/** As upstream, an unavailable requested port is an internal error. */
function fillHealthCheckPort(spec: ServiceSpec, old: ServiceSpec | undefined, pool: Pool): void {
  const asked = spec.healthCheckNodePort ?? 0;
  if (asked === 0) spec.healthCheckNodePort = freePort(pool);
  else if (asked !== old?.healthCheckNodePort) {
    const why = whyNotPort(asked, pool);
    const failed = `failed to allocate requested HealthCheck NodePort ${asked}`;
    if (why !== undefined) throw internalError(`${failed}: ${why}`);
    pool.take(portKey(asked));
  }
}

function fillClusterIp({ metadata, spec }: Service, old: Service | undefined, pool: Pool): void {
  if (!spec) return;
  const asked = spec.clusterIP ?? spec.clusterIPs?.[0] ?? '';
  if (asked === 'None') {
    spec.clusterIP = 'None';
    spec.clusterIPs = ['None'];
    return;
  }
  const kept = asked !== '' && old?.spec?.clusterIPs?.includes(asked) === true;
  const address = asked === '' ? freeAddress(pool) : asked;
  const why = asked === '' || kept ? undefined : whyNotAddress(asked, pool);
  if (why !== undefined) {
    const path = fieldPath('spec').child('clusterIPs');
    const detail = `failed to allocate IP ${asked}: ${why}`;
    throw invalid(SERVICE_KIND, metadata.name ?? '', [invalidValue(path, [asked], detail)]);
  }
  if (!kept) pool.take(address);
  spec.clusterIP = address;
  spec.clusterIPs ??= [address];
}

const SERVICE_KIND = { group: '', kind: 'Service' };

/** True if a Service or an IPAddress object has the address. */
function isTaken(address: string, { store, isUsed }: Pool): boolean {
  if (isUsed(address)) return true;
  return store.getLatest(objectKey(ipAddresses, { namespace: '', name: address })) !== undefined;
}

function whyNotAddress(text: string, pool: Pool): string | undefined {
  const { range } = pool;
  const address = ipv4Number(text);
  const host = address === undefined ? -1 : address - range.base;
  if (host <= 0 || host >= range.size - 1) {
    return 'the provided network does not match the current range';
  }
  return isTaken(text, pool) ? 'provided IP is already allocated' : undefined;
}

function freeAddress(pool: Pool): string {
  const { random, range } = pool;
  for (let tries = 0; tries < TRIES; tries++) {
    const host = 1 + random.integer(range.size - 2);
    const address = ipv4Text(range.base + host);
    if (!RESERVED_HOSTS.includes(host) && !isTaken(address, pool)) return address;
  }
  throw internalError('failed to allocate a serviceIP: range is full');
}

type PortPool = Pool & { readonly wantsPorts: boolean };

/**
 * Allocates the node ports of a new Service. Ports with the same number but different protocols
 * share one node port.
 */
function fillNodePorts(service: Service, pool: PortPool): void {
  const ports = service.spec?.ports ?? [];
  const given = new Map<number, number>();
  for (const [index, port] of ports.entries()) {
    const asked = port.nodePort ?? 0;
    if (asked === 0 && !pool.wantsPorts) continue;
    const known = given.get(port.port);
    if (known === undefined) {
      const wanted = ports.find((other) => other.port === port.port && (other.nodePort ?? 0) > 0);
      const nodePort = wanted?.nodePort;
      if (nodePort !== undefined) takePort(service, { index, nodePort }, pool);
      port.nodePort = nodePort ?? freePort(pool);
      given.set(port.port, port.nodePort);
    } else if (asked === 0) port.nodePort = known;
    else if (asked !== known) takePort(service, { index, nodePort: asked }, pool);
  }
}

/** On an update, a Service keeps its node ports, and several of its ports may share one. */
function changeNodePorts(service: Service, old: Service, pool: PortPool): void {
  const own = new Set(old.spec?.ports?.map(({ nodePort }) => nodePort));
  for (const [index, port] of (service.spec?.ports ?? []).entries()) {
    const asked = port.nodePort ?? 0;
    if (asked === 0) {
      if (pool.wantsPorts) port.nodePort = freePort(pool);
    } else if (!own.has(asked)) {
      takePort(service, { index, nodePort: asked }, pool);
      own.add(asked);
    }
  }
}

/** Reserves a node port. Throws 422 if the port is not available. */
function takePort(
  { metadata }: Service,
  { index, nodePort }: { index: number; nodePort: number },
  pool: Pool,
): void {
  const why = whyNotPort(nodePort, pool);
  if (why !== undefined) {
    const path = fieldPath('spec').child('ports').index(index).child('nodePort');
    throw invalid(SERVICE_KIND, metadata.name ?? '', [invalidValue(path, nodePort, why)]);
  }
  pool.take(portKey(nodePort));
}

function whyNotPort(port: number, { isUsed }: Pool): string | undefined {
  if (port < NODE_PORT_MIN || port > NODE_PORT_MAX) {
    const valid = `${NODE_PORT_MIN}-${NODE_PORT_MAX}`;
    return `provided port is not in the valid range. The range of valid ports is ${valid}`;
  }
  return isUsed(portKey(port)) ? 'provided port is already allocated' : undefined;
}

function freePort({ random, isUsed, take }: Pool): number {
  const count = NODE_PORT_MAX - NODE_PORT_MIN + 1;
  const first = random.integer(count);
  for (let offset = 0; offset < count; offset++) {
    const port = NODE_PORT_MIN + ((first + offset) % count);
    if (isUsed(portKey(port))) continue;
    take(portKey(port));
    return port;
  }
  throw internalError('failed to allocate a nodePort: range is full');
}
