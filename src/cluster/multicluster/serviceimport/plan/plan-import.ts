// Plans the objects of an imported Service: a ServiceImport, its EndpointSlices, and a Service
// without a selector that provides the ClusterSetIP.
import { SERVICE_NAME_LABEL } from '../../../../core/api/discovery/slices-of-service.ts';
import type { EndpointSlice, Service } from '../../../../core/api/generated/types.ts';
import { fnv128a } from '../../../../core/api/meta/fnv.ts';
import { controllerReference, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { ClusterSetPeer } from '../../../../core/api/multicluster/exported-service.ts';
import {
  IMPORT_NAME_LABEL,
  MULTICLUSTER_GROUP,
  LINKED_LABEL,
  SOURCE_CLUSTER_LABEL,
  type ServiceImport,
} from '../../../../core/api/multicluster/service-resources.ts';
import type { MergedExport, ClusterExport } from './merge-exports.ts';

export const MANAGER = 'serviceimport-controller.ordinal.dev';
/** Objects without this label are left alone. */
export const MANAGED_LABEL = 'multicluster.ordinal.dev/imported';
const SLICE_MANAGER_LABEL = 'endpointslice.kubernetes.io/managed-by';
/** A timestamp that sorts after that of every export. */
const NEVER = '9999';

const hashOf = (...words: string[]) => fnv128a(words.join(' ')).toString(36).slice(-10);

export const derivedName = (name: string): string => `derived-${hashOf(name)}`;

/**
 * The peers' exports of one Service. A peer that has not announced anything since this server
 * started stays in the import without endpoints, so that the ClusterSetIP survives a restart.
 */
export function exportsOfPeers(
  key: string,
  peers: readonly ClusterSetPeer[],
  current: ServiceImport | undefined,
): ClusterExport[] {
  return peers.flatMap(({ id: cluster, exports }): ClusterExport[] => {
    const service = exports?.get(key);
    if (service) return [{ cluster, service, isLinked: true }];
    const wasThere = current?.status?.clusters?.some((other) => other.cluster === cluster);
    if (exports || !wasThere || !current?.spec) return [];
    const { ips: _, ...spec } = current.spec;
    const { [MANAGED_LABEL]: _mark, ...labels } = current.metadata.labels ?? {};
    const { annotations = {} } = current.metadata;
    const place = { namespace: namespaceOf(current), name: nameOf(current), since: NEVER };
    return [{ cluster, service: { ...place, spec, labels, annotations, slices: [] } }];
  });
}

/**
 * Builds the ServiceImport. `derived` is the Service that provides its ClusterSetIP, if that
 * Service exists.
 */
export function planImport(
  place: { readonly namespace: string; readonly name: string },
  { spec, labels, annotations }: MergedExport,
  derived: Service | undefined,
): ServiceImport {
  const address = spec.type === 'ClusterSetIP' ? derived?.spec?.clusterIP : undefined;
  return {
    apiVersion: `${MULTICLUSTER_GROUP}/v1alpha1`,
    kind: 'ServiceImport',
    metadata: { ...place, labels: { ...labels, [MANAGED_LABEL]: 'true' }, annotations },
    spec: { ...spec, ...(address && { ips: [address] }) },
  };
}

/** The derived Service and the EndpointSlices of a stored ServiceImport. */
export function planDependents(
  owner: ServiceImport,
  sources: readonly ClusterExport[],
): { readonly derived: Service | undefined; readonly slices: readonly EndpointSlice[] } {
  const name = nameOf(owner);
  const metadataOf = (own: string, labels: Record<string, string>) => ({
    namespace: namespaceOf(owner),
    name: own,
    labels: { [MANAGED_LABEL]: 'true', [IMPORT_NAME_LABEL]: name, ...labels },
    ownerReferences: [controllerReference(owner)],
  });
  const { type, ports = [], sessionAffinity = 'None', sessionAffinityConfig } = owner.spec ?? {};
  const derived: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(derivedName(name), {}),
    spec: {
      ports: [...ports],
      sessionAffinity,
      ...(sessionAffinityConfig && { sessionAffinityConfig }),
    },
  };
  const hasAddress = type === 'ClusterSetIP';
  const slices = sources.flatMap(({ cluster, service, isLinked }) =>
    service.slices.map((slice): EndpointSlice => ({
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: metadataOf(`imported-${name}-${cluster}-${hashOf(name, cluster, slice.name)}`, {
        [SOURCE_CLUSTER_LABEL]: cluster,
        ...(isLinked && { [LINKED_LABEL]: 'true' }),
        [SLICE_MANAGER_LABEL]: MANAGER,
        ...(hasAddress && { [SERVICE_NAME_LABEL]: derivedName(name) }),
      }),
      addressType: 'IPv4',
      ports: [...slice.ports],
      endpoints: [...slice.endpoints],
    })),
  );
  return { derived: hasAddress ? derived : undefined, slices };
}
