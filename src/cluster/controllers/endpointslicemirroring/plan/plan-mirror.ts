// Plans the EndpointSlices that mirror a manually managed Endpoints object.
import { SERVICE_NAME_LABEL } from '../../../../core/api/discovery/slices-of-service.ts';
import type {
  Endpoint,
  EndpointAddress,
  EndpointPort,
  EndpointSlice,
  Endpoints,
} from '../../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { controllerReference, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';

export const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by';
export const MANAGER = 'endpointslicemirroring-controller.k8s.io';
const SKIP = 'endpointslice.kubernetes.io/skip-mirror';
const LEADER = 'control-plane.alpha.kubernetes.io/leader';
/** Annotations that are not copied to the slices. */
const NOT_COPIED = [
  'endpoints.kubernetes.io/last-change-trigger-time',
  'kubectl.kubernetes.io/last-applied-configuration',
];
/** The capacity of one slice. */
const ADDRESSES_MAX = 1000;

export interface MirrorPlan {
  readonly create: readonly EndpointSlice[];
  readonly update: readonly EndpointSlice[];
  readonly remove: readonly EndpointSlice[];
  /** How many addresses exceed the capacity of their slice and are not mirrored. */
  readonly skipped: number;
}

/** False for Endpoints with the skip-mirror label, and for leader election locks. */
export function isMirrored({ metadata }: Endpoints): boolean {
  return metadata.labels?.[SKIP] !== 'true' && metadata.annotations?.[LEADER] === undefined;
}

/** Plans the slices for an Endpoints object. `existing` are the slices that currently mirror it. */
export function planMirror(endpoints: Endpoints, existing: readonly EndpointSlice[]): MirrorPlan {
  const groups = groupsOf(endpoints);
  const left = [...existing];
  const take = (isWanted: (slice: EndpointSlice) => boolean) => {
    const index = left.findIndex(isWanted);
    return index < 0 ? undefined : left.splice(index, 1)[0];
  };
  // Match slices by their ports first, and then reuse others of the same address type.
  const same = groups.map((group) => take((slice) => keyOfSlice(slice) === group.key));
  const pairs = groups.map((group, index) => ({
    wanted: sliceOf(endpoints, group),
    old: same[index] ?? take(({ addressType }) => addressType === group.addressType),
  }));
  return {
    create: pairs.filter(({ old }) => !old).map(({ wanted }) => wanted),
    update: pairs.flatMap(({ wanted, old }) => (old ? changed(old, wanted) : [])),
    remove: left,
    skipped: groups.reduce((sum, { skipped }) => sum + skipped, 0),
  };
}

interface Group {
  readonly key: string;
  readonly addressType: string;
  readonly ports: readonly EndpointPort[];
  readonly endpoints: readonly Endpoint[];
  readonly skipped: number;
}

/** Groups addresses by address type and ports. */
function groupsOf({ subsets = [] }: Endpoints): Group[] {
  const groups = new Map<string, Group>();
  for (const { addresses = [], notReadyAddresses = [], ports = [] } of subsets) {
    const all = [
      ...addresses.map((address) => endpointOf(address, true)),
      ...notReadyAddresses.map((address) => endpointOf(address, false)),
    ];
    for (const addressType of ['IPv4', 'IPv6']) {
      const own = all.filter(({ addresses: [ip = ''] }) => typeOf(ip) === addressType);
      if (own.length === 0) continue;
      const key = `${addressType} ${portsKey(ports)}`;
      const known = groups.get(key);
      const endpoints = [...(known?.endpoints ?? []), ...own];
      const skipped = (known?.skipped ?? 0) + Math.max(endpoints.length - ADDRESSES_MAX, 0);
      const kept = endpoints.slice(0, ADDRESSES_MAX);
      groups.set(key, { key, addressType, ports, endpoints: kept, skipped });
    }
  }
  return [...groups.values()];
}

const typeOf = (ip: string) => (ip.includes(':') ? 'IPv6' : 'IPv4');

function portsKey(ports: readonly EndpointPort[]): string {
  const texts = ports.map(({ name = '', port, protocol = 'TCP', appProtocol = '' }) =>
    [name, port, protocol, appProtocol].join(' '),
  );
  return texts.toSorted().join();
}

function keyOfSlice({ addressType, ports }: EndpointSlice): string {
  const known = (ports ?? []).map(({ port = 0, ...rest }) => ({ ...rest, port }));
  return `${addressType} ${portsKey(known)}`;
}

function endpointOf(address: EndpointAddress, ready: boolean): Endpoint {
  const { ip, hostname, nodeName, targetRef } = address;
  return {
    addresses: [ip],
    conditions: { ready },
    ...(hostname ? { hostname } : {}),
    ...(nodeName === undefined ? {} : { nodeName }),
    ...(targetRef ? { targetRef } : {}),
  };
}

function sliceOf(
  endpoints: Endpoints,
  { addressType, ports, endpoints: list }: Group,
): EndpointSlice {
  const { labels, annotations = {} } = endpoints.metadata;
  const copied = Object.entries(annotations).filter(([name]) => !NOT_COPIED.includes(name));
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      generateName: `${nameOf(endpoints)}-`,
      namespace: namespaceOf(endpoints),
      labels: { ...labels, [SERVICE_NAME_LABEL]: nameOf(endpoints), [MANAGED_BY]: MANAGER },
      ...(copied.length > 0 ? { annotations: Object.fromEntries(copied) } : {}),
      ownerReferences: [controllerReference({ ...endpoints, apiVersion: 'v1', kind: 'Endpoints' })],
    },
    addressType,
    endpoints: [...list],
    ports: ports.map(({ name = '', port, protocol = 'TCP', appProtocol }) => ({
      name,
      port,
      protocol,
      ...(appProtocol === undefined ? {} : { appProtocol }),
    })),
  };
}

/** The updated slice, or an empty list if it is up to date. */
function changed(old: EndpointSlice, wanted: EndpointSlice): EndpointSlice[] {
  const { labels, annotations, ownerReferences } = wanted.metadata;
  const isSame =
    semanticEqual(old.endpoints, wanted.endpoints) &&
    semanticEqual(old.ports, wanted.ports) &&
    semanticEqual(old.metadata.labels, labels) &&
    semanticEqual(old.metadata.annotations, annotations) &&
    semanticEqual(old.metadata.ownerReferences, ownerReferences);
  if (isSame) return [];
  return [{ ...wanted, metadata: { ...old.metadata, labels, annotations, ownerReferences } }];
}
