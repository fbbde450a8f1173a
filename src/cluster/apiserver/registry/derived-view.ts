// What the API server works out from all objects of a cluster-wide resource, to have at hand in
// every request.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Store } from '../../storage/store.ts';
import { collectionPrefix } from './object-keys.ts';
import { viewOf } from './stored-view.ts';

/**
 * Gives what `derive` makes of the objects in the store: the same value until one of them changes.
 * Reads the store when it is first asked, and follows it by a watch.
 */
export function derivedFrom<T extends KubernetesObject, V extends object>(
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
    return derive(entries.map((entry) => viewOf<T>(entry).object));
  };
  return () => (value ??= load());
}
