// The Multi-Cluster Services API: publishes this cluster's exports, and creates ServiceImports from
// those of all clusters. A key is the `namespace/name` of a Service.
import { serviceKeyOf } from '../../../core/api/discovery/slices-of-service.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  splitKey,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import type { ClusterSet } from '../../../core/api/multicluster/exported-service.ts';
import {
  IMPORT_NAME_LABEL,
  importKeysOf,
  serviceExports,
  serviceImports,
  type ServiceExport,
} from '../../../core/api/multicluster/service-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { endpointSlices, namespaces, services } from '../../../core/api/resources.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext, Watch } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchMapped, watchObjects } from '../../../core/client/watches.ts';
import { mergeExports, type MergedExport, type ClusterExport } from './plan/merge-exports.ts';
import { exportConditions, planExport } from './plan/plan-export.ts';
import {
  derivedName,
  MANAGED_LABEL,
  MANAGER,
  planDependents,
  planImport,
  exportsOfPeers,
} from './plan/plan-import.ts';

const BY_SERVICE = 'serviceimport-service';
const BY_IMPORT = 'serviceimport-import';

export function createServiceImportController(
  context: ControllerContext,
  clusterSet: ClusterSet,
): Runnable {
  const importer = new Importer(context, clusterSet);
  return createController({
    ...context,
    informers: [],
    name: 'serviceimport',
    watches: importer.watches(),
    reconcile: (key) => importer.reconcile(key),
  });
}

const isOurs = ({ metadata }: KubernetesObject) => metadata.labels?.[MANAGED_LABEL] !== undefined;

class Importer {
  readonly #context: ControllerContext;
  readonly #clusterSet: ClusterSet;
  /** The configuration that produced each cached object, to skip applies that change nothing. */
  readonly #applied = new WeakMap<KubernetesObject, KubernetesObject>();

  constructor(context: ControllerContext, clusterSet: ClusterSet) {
    this.#context = context;
    this.#clusterSet = clusterSet;
    const slices = context.informers.informer(endpointSlices);
    slices.addIndex(BY_SERVICE, (slice) => [serviceKeyOf(slice)]);
    slices.addIndex(BY_IMPORT, (slice) => (isOurs(slice) ? importKeysOf(slice) : []));
  }

  watches(): Watch[] {
    const { informers } = this.#context;
    const exported = (key: string) => (this.#all(serviceExports).get(splitKey(key)) ? [key] : []);
    const imports = informers.informer(serviceImports);
    return [
      watchObjects(informers.informer(serviceExports)),
      watchObjects(imports),
      watchMapped(informers.informer(services), (service) => {
        const name = service.metadata.labels?.[IMPORT_NAME_LABEL];
        return name ? [`${namespaceOf(service)}/${name}`] : exported(keyOf(service));
      }),
      watchMapped(informers.informer(endpointSlices), (slice) => [
        ...importKeysOf(slice),
        ...exported(serviceKeyOf(slice)),
      ]),
      watchMapped(informers.informer(namespaces), (namespace) =>
        this.#keys().filter((key) => key.startsWith(`${nameOf(namespace)}/`)),
      ),
      {
        informer: imports,
        subscribe: ({ enqueue }) =>
          this.#clusterSet.subscribe((keys = this.#keys()) => keys.forEach((key) => enqueue(key))),
      },
    ];
  }

  async reconcile(key: string): Promise<void> {
    const place = splitKey(key);
    const wish = this.#all(serviceExports).get(place);
    const slices = this.#all(endpointSlices).byIndex(BY_SERVICE, key);
    const own = wish && planExport(wish, this.#all(services).get(place), slices);
    const service = own && !('reason' in own) ? own : undefined;
    this.#clusterSet.publish(key, service);
    const current = this.#all(serviceImports).get(place);
    const sources = [
      ...(service ? [{ cluster: this.#clusterSet.ownId(), service }] : []),
      ...exportsOfPeers(key, this.#clusterSet.peers(), current),
    ];
    const merged = mergeExports(sources);
    const namespace = this.#all(namespaces).get({ name: place.namespace });
    if (!namespace || isTerminating(namespace)) return;
    const outcome = own && 'reason' in own ? own : (merged?.conflicts ?? []);
    await Promise.all([
      (!current || isOurs(current)) && this.#import(key, merged, sources),
      wish && this.#report(wish, outcome),
    ]);
  }

  #all<T extends KubernetesObject>(resource: ResourceDefinition<T>) {
    return this.#context.informers.informer(resource).lister;
  }

  #keys(): string[] {
    const own = [...this.#all(serviceExports).list(), ...this.#all(serviceImports).list()];
    const theirs = this.#clusterSet.peers().flatMap(({ exports }) => [...(exports?.keys() ?? [])]);
    return [...own.map(keyOf), ...theirs];
  }

  async #report(wish: ServiceExport, outcome: Parameters<typeof exportConditions>[1]) {
    const { client, clock } = this.#context;
    const conditions = exportConditions(wish, outcome, formatTime(clock.now()));
    if (conditions === wish.status?.conditions) return;
    const patch = { type: 'merge', body: { status: { conditions } } } as const;
    const name = { ...splitKey(keyOf(wish)), subresource: 'status' };
    await client.resource(serviceExports).patch(name, patch).catch(ignoring(isNotFound));
  }

  async #import(key: string, merged: MergedExport | undefined, sources: readonly ClusterExport[]) {
    const place = splitKey(key);
    const service = this.#all(services).get({ ...place, name: derivedName(place.name) });
    const owner = merged && (await this.#apply(serviceImports, planImport(place, merged, service)));
    const { derived, slices = [] } = owner ? planDependents(owner, sources) : {};
    for (const slice of slices) await this.#apply(endpointSlices, slice);
    const wanted = new Set(slices.map(nameOf));
    for (const slice of this.#all(endpointSlices).byIndex(BY_IMPORT, key)) {
      if (!wanted.has(nameOf(slice))) await this.#remove(endpointSlices, slice);
    }
    if (derived) await this.#apply(services, derived);
    else await this.#remove(services, service);
    if (!owner) return await this.#remove(serviceImports, this.#all(serviceImports).get(place));
    const ids = sources.map(({ cluster }) => cluster).toSorted();
    const clusters = ids.map((cluster) => ({ cluster }));
    if (jsonEqual(owner.status?.clusters, clusters)) return;
    const patch = { type: 'merge', body: { status: { clusters } } } as const;
    const api = this.#context.client.resource(serviceImports);
    await api.patch({ ...place, subresource: 'status' }, patch);
  }

  async #apply<T extends KubernetesObject>(resource: ResourceDefinition<T>, wanted: T): Promise<T> {
    const current = this.#all(resource).get(splitKey(keyOf(wanted)));
    if (current && jsonEqual(this.#applied.get(current), wanted)) return current;
    const api = this.#context.client.resource(resource);
    const stored = await api.apply(wanted, { fieldManager: MANAGER, force: true });
    if (current && current.metadata.resourceVersion === stored.metadata.resourceVersion) {
      this.#applied.set(current, wanted);
    }
    return stored;
  }

  async #remove(resource: ResourceDefinition, object: KubernetesObject | undefined) {
    if (!object || !isOurs(object)) return;
    const api = this.#context.client.resource(resource);
    await api.delete(splitKey(keyOf(object))).catch(ignoring(isNotFound));
  }
}
