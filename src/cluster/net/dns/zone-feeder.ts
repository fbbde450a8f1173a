// Keeps a Zone in sync with the namespaces, Services and EndpointSlices of the API.
import { serviceKeyOf } from '../../../core/api/discovery/slices-of-service.ts';
import type { EndpointSlice, Service } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, splitKey } from '../../../core/api/meta/object.ts';
import { endpointSlices, namespaces, services } from '../../../core/api/resources.ts';
import type { InformerFactory } from '../../../core/client/informer.ts';
import { namespaceRecords, serviceRecords, sliceRecords } from './plan/service-records.ts';
import type { Zone } from './zone.ts';

const BY_SERVICE = 'dns-service';

/**
 * Each EndpointSlice owns its records, so that a change to one pod is cheap even in a large set.
 */
const ownerOf = (slice: EndpointSlice) => `EndpointSlice ${keyOf(slice)}`;

/**
 * Subscribes the zone to the informers, and returns a function that unsubscribes. Records are
 * updated synchronously with the informers' caches.
 */
export function syncZoneRecords(zone: Zone, informers: InformerFactory): () => void {
  const serviceInformer = informers.informer(services);
  const sliceInformer = informers.informer(endpointSlices);
  sliceInformer.addIndex(BY_SERVICE, (slice) => [serviceKeyOf(slice)]);
  const serviceOf = (slice: EndpointSlice) =>
    serviceInformer.lister.get(splitKey(serviceKeyOf(slice)));
  const onSlice = (slice: EndpointSlice) => {
    const service = serviceOf(slice);
    zone.replace(ownerOf(slice), service ? sliceRecords(service, slice, zone.name) : []);
  };
  const onService = (service: Service, isGone: boolean) => {
    const key = keyOf(service);
    zone.replace(key, isGone ? [] : serviceRecords(service, zone.name));
    sliceInformer.lister.byIndex(BY_SERVICE, key).forEach(onSlice);
  };
  const stops = [
    informers.informer(namespaces).addEventHandler({
      add: (namespace) =>
        zone.replace(
          `Namespace ${nameOf(namespace)}`,
          namespaceRecords(nameOf(namespace), zone.name),
        ),
      update: () => {},
      delete: (namespace) => zone.replace(`Namespace ${nameOf(namespace)}`, []),
    }),
    serviceInformer.addEventHandler({
      add: (service) => onService(service, false),
      update: (_previous, service) => onService(service, false),
      delete: (service) => onService(service, true),
    }),
    sliceInformer.addEventHandler({
      add: onSlice,
      update: (_previous, slice) => onSlice(slice),
      delete: (slice) => zone.replace(ownerOf(slice), []),
    }),
  ];
  return () => {
    for (const stop of stops) stop();
  };
}
