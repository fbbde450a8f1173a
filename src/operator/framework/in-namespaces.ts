// Informers that see some namespaces only: they need no permissions in the others.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import type { Informer, InformerFactory } from '../../core/client/informer.ts';

/** Restricts the informers that specify no namespace. An empty list means all namespaces. */
export function inNamespaces(
  factory: InformerFactory,
  namespaces: readonly string[],
): InformerFactory {
  return {
    informer(resource, selection) {
      const isFree = resource.namespaced && selection?.namespace === undefined;
      const [first, ...others] = (isFree ? [...new Set(namespaces)] : []).map((namespace) =>
        factory.informer(resource, { ...selection, namespace }),
      );
      if (!first) return factory.informer(resource, selection);
      return others.length === 0 ? first : joined(first, others);
    },
    initial: () => factory.initial?.() ?? [],
    start: () => factory.start(),
    stop: () => factory.stop(),
  };
}

function joined<T extends KubernetesObject>(
  first: Informer<T>,
  others: readonly Informer<T>[],
): Informer<T> {
  const all = [first, ...others];
  const each = async (act: (informer: Informer<T>) => Promise<void>) => {
    await Promise.all(all.map(act));
  };
  return {
    resource: first.resource,
    lister: {
      get: (name) => all.map(({ lister }) => lister.get(name)).find(Boolean),
      list: (namespace) => all.flatMap(({ lister }) => lister.list(namespace)),
      byIndex: (index, value) => all.flatMap(({ lister }) => lister.byIndex(index, value)),
    },
    get hasSynced() {
      return all.every(({ hasSynced }) => hasSynced);
    },
    /**
     * The oldest resourceVersion of the per-namespace informers, which is the only version that all
     * of them have reached.
     */
    get resourceVersion() {
      const versions = all.map(({ resourceVersion }) => resourceVersion);
      return versions.reduce((a, b) => (Number(a) <= Number(b) ? a : b));
    },
    synced: () => each((informer) => informer.synced()),
    addEventHandler(handler) {
      const ends = all.map((informer) => informer.addEventHandler(handler));
      return () => ends.forEach((end) => end());
    },
    addIndex: (index, values) => all.forEach((informer) => informer.addIndex(index, values)),
    start: () => each((informer) => informer.start()),
    stop: () => each((informer) => informer.stop()),
  };
}
