// Whom an event wakes: what a controller says of each informer it listens to, a line each.
import { controllerOf, keyOf, namespaceOf, type KubernetesObject } from '../api/meta/object.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import type { Watch } from './controller-context.ts';
import type { Informer } from './informer.ts';

/** Wakes the objects themselves. */
export function watchObjects<T extends KubernetesObject>(informer: Informer<T>): Watch {
  return watchMapped(informer, (object) => [keyOf(object)]);
}

/** Wakes the keys that concern an object; of a change, those of the object before and after. */
export function watchMapped<T extends KubernetesObject>(
  informer: Informer<T>,
  keysOf: (object: T) => Iterable<string>,
): Watch {
  return {
    informer,
    subscribe({ enqueue }) {
      // Each key once: a second time it would find its first call under way, and make another.
      const wake = (...objects: T[]) => {
        for (const key of new Set(objects.flatMap((object) => [...keysOf(object)]))) enqueue(key);
      };
      return informer.addEventHandler({ add: wake, update: wake, delete: wake });
    },
  };
}

/** Wakes the owner of this resource that an object names as its controller. */
export function watchOwned<T extends KubernetesObject>(
  informer: Informer<T>,
  { group, kind, namespaced }: ResourceDefinition,
): Watch {
  return watchMapped(informer, (object) => {
    const owner = controllerOf(object);
    // By the group: an owner may have been named in another version.
    if (owner?.kind !== kind || groupOf(owner.apiVersion) !== group) return [];
    const namespace = namespaced ? { namespace: namespaceOf(object) } : {};
    return [keyOf({ metadata: { name: owner.name, ...namespace } })];
  });
}

function groupOf(apiVersion: string): string {
  return apiVersion.slice(0, Math.max(apiVersion.indexOf('/'), 0));
}

/** For what only some changes concern: the handler says itself whom each event wakes. */
export function watchEvents<T extends KubernetesObject>(
  informer: Informer<T>,
  handlerFor: (
    queue: Parameters<Watch['subscribe']>[0],
  ) => Parameters<Informer<T>['addEventHandler']>[0],
): Watch {
  return { informer, subscribe: (queue) => informer.addEventHandler(handlerFor(queue)) };
}
