// What a linked cluster has told of its exports, as this one can use it.
import {
  isExportedService,
  type ExportedService,
} from '../../api/multicluster/exported-service.ts';

/**
 * By `namespace/name`. `standIn` gives the address here of one there; an endpoint that has none is
 * left out, and so is all that makes no sense.
 */
export function readPeerExports(
  news: unknown,
  standIn: (address: string) => string | undefined,
): Map<string, ExportedService> {
  const told = (Array.isArray(news) ? (news as unknown[]) : []).filter(isExportedService);
  const services = told.map((service) => ({
    ...service,
    slices: service.slices.map((slice) => ({
      ...slice,
      endpoints: slice.endpoints
        .map((one) => ({ ...one, addresses: one.addresses.flatMap((at) => standIn(at) ?? []) }))
        .filter(({ addresses }) => addresses.length > 0),
    })),
  }));
  return new Map(services.map((service) => [`${service.namespace}/${service.name}`, service]));
}
