// Parses the announcements of a linked cluster, and translates their addresses for this cluster.
import { translateAddress, isPodNetwork } from '../../../../core/api/core/node/pod-network.ts';
import { isJsonObject } from '../../../../core/api/meta/object.ts';
import {
  isExportedService,
  type ExportedService,
} from '../../../../core/api/multicluster/exported-service.ts';
import type { LinkedPodNetworkMapping } from '../../../../core/api/multicluster/stand-ins.ts';

export interface PeerAnnouncement {
  /** Undefined if the peer's pods have no network of their own. */
  readonly podNetwork: string | undefined;
  readonly exports: readonly ExportedService[];
}

/** Parses a peer's announcement, and drops invalid entries. */
export function readPeerAnnouncement(news: unknown): PeerAnnouncement {
  const { podNetwork, exports } = isJsonObject(news) ? news : {};
  return {
    podNetwork: isPodNetwork(podNetwork) ? podNetwork : undefined,
    exports: (Array.isArray(exports) ? (exports as unknown[]) : []).filter(isExportedService),
  };
}

/**
 * A peer's exported Services with translated addresses, keyed by `namespace/name`. Endpoints
 * outside the pod network `pods` are left out.
 */
export function translatePeerExports(
  exports: readonly ExportedService[],
  pods: LinkedPodNetworkMapping | undefined,
): Map<string, ExportedService> {
  const here = (address: string) =>
    (pods && translateAddress(address, pods.network, pods.knownAs)) ?? [];
  const services = exports.map((service) => ({
    ...service,
    slices: service.slices.map((slice) => ({
      ...slice,
      endpoints: slice.endpoints
        .map((endpoint) => ({ ...endpoint, addresses: endpoint.addresses.flatMap(here) }))
        .filter(({ addresses }) => addresses.length > 0),
    })),
  }));
  return new Map(services.map((service) => [`${service.namespace}/${service.name}`, service]));
}
