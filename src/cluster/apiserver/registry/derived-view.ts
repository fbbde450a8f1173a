// Caches a value that is derived from all objects of a cluster-scoped resource.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Store } from '../../storage/store.ts';
import { collectionPrefix } from './object-keys.ts';
import { storedObjectOf } from './stored-view.ts';

/**
 * Returns a getter for the result of `derive`, which is recomputed after an object changes. The
 * store is read on first use, and then watched.
 */
export function cachedDerivation<T extends KubernetesObject, V extends object>(
  store: Store,
  resource: ResourceDefinition<T>,
  derive: (objects: readonly T[]) => V,
): () => V {
  const prefix = collectionPrefix(resource, '');
  let value: V | undefined;
  let isWatching = false;
  const load = (): V => {
    const { entries, revision } = store.list(prefix);
    if (!isWatching) {
      isWatching = true;
      store.watch(prefix, revision, {
        events: () => (value = undefined),
        end() {
          value = undefined;
          isWatching = false;
        },
      });
    }
    return derive(entries.map((entry) => storedObjectOf<T>(entry).object));
  };
  return () => (value ??= load());
}
