// Keeps a Zone in sync with the ServiceImports of the API.
import { serviceKeyOf } from '../../../core/api/discovery/slices-of-service.ts';
import { keyOf, splitKey, type KubernetesObject } from '../../../core/api/meta/object.ts';
import {
  importKeysOf,
  serviceExports,
  serviceImports,
} from '../../../core/api/multicluster/service-resources.ts';
import { endpointSlices, services } from '../../../core/api/resources.ts';
import type { Informer, InformerFactory } from '../../../core/client/informer.ts';
import { remoteOnlyPodRecords, importRecords } from './plan/clusterset-records.ts';
import { CLUSTERSET_ZONE } from './plan/record.ts';
import type { Zone } from './zone.ts';

const BY_SERVICE = 'clusterset-dns-service';
const BY_IMPORT = 'clusterset-dns-import';
const SPECIFICATION_VERSION = '1.0.0';

/**
 * Subscribes the zone to the informers, and returns a function that unsubscribes. Records are
 * updated synchronously with the informers' caches.
 */
export function syncClusterSetRecords(zone: Zone, informers: InformerFactory): () => void {
  const version = `dns-version.${CLUSTERSET_ZONE}`;
  zone.replace(CLUSTERSET_ZONE, [{ name: version, type: 'TXT', text: SPECIFICATION_VERSION }]);
  const imports = informers.informer(serviceImports);
  const exports = informers.informer(serviceExports);
  const locals = informers.informer(services);
  const slices = informers.informer(endpointSlices);
  slices.addIndex(BY_SERVICE, (slice) => [serviceKeyOf(slice)]);
  slices.addIndex(BY_IMPORT, importKeysOf);
  const recordsOf = (key: string) => {
    const place = splitKey(key);
    const service = imports.lister.get(place);
    if (!service) return [];
    const imported = slices.lister.byIndex(BY_IMPORT, key);
    const records = importRecords(service, imported);
    // Other clusters affect a Service's local names only if this cluster exports the Service too.
    const isShared =
      exports.lister.get(place) && locals.lister.get(place)?.spec?.clusterIP === 'None';
    if (!isShared) return records;
    const own = slices.lister.byIndex(BY_SERVICE, key);
    return [...records, ...remoteOnlyPodRecords(service, { own, imported }, zone.name)];
  };
  const follow = <T extends KubernetesObject>(
    informer: Informer<T>,
    keysOf: (object: T) => string[] = (object) => [keyOf(object)],
  ) => {
    const refresh = (...objects: T[]) => {
      for (const key of new Set(objects.flatMap(keysOf))) {
        zone.replace(`ServiceImport ${key}`, recordsOf(key));
      }
    };
    return informer.addEventHandler({ add: refresh, update: refresh, delete: refresh });
  };
  const stops = [
    follow(imports),
    follow(exports),
    follow(locals),
    follow(slices, (slice) => [serviceKeyOf(slice), ...importKeysOf(slice)]),
  ];
  return () => {
    for (const stop of stops) stop();
  };
}
