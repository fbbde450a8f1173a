// Keeps objects of one kind from being removed while others use them, by a finalizer.
import {
  isTerminating,
  type KubernetesObject,
  nameOf,
  namespaceOf,
  splitKey,
} from '../../../core/api/meta/object.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext, Watch } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import type { Informer } from '../../../core/client/informer.ts';
import { watchEvents, watchObjects } from '../../../core/client/watches.ts';

export interface ProtectionOptions<T extends KubernetesObject> {
  /** The name of the controller. */
  readonly name: string;
  readonly resource: ResourceDefinition<T>;
  readonly finalizer: string;
  /** Called only for terminating objects. */
  readonly isInUse: (object: T) => boolean | Promise<boolean>;
  /**
   * Watches of the objects that can use a protected object. Create them with
   * `watchReferencingObjects`.
   */
  readonly users: readonly Watch[];
}

/**
 * Watches objects that use protected objects. When such a user changes, `letGo` returns the keys of
 * the protected objects that it may have released. `current` is absent if the user was deleted.
 */
export function watchReferencingObjects<T extends KubernetesObject>(
  informer: Informer<T>,
  letGo: (previous: T, current?: T) => readonly string[],
): Watch {
  return watchEvents(informer, ({ enqueue }) => ({
    update: (previous, current) => letGo(previous, current).forEach(enqueue),
    delete: (previous) => letGo(previous).forEach(enqueue),
  }));
}

export function createProtectionController<T extends KubernetesObject>(
  { client, informers, clock, logger, metrics }: ControllerContext,
  { name, resource, finalizer, isInUse, users }: ProtectionOptions<T>,
): Runnable {
  const informer = informers.informer(resource);

  /** An object that has gone meanwhile is no error. */
  const writeFinalizers = async (object: T, finalizers: readonly string[]) => {
    const { resourceVersion, uid } = object.metadata;
    const namespace = namespaceOf(object);
    const target = { name: nameOf(object), ...(namespace === '' ? {} : { namespace }) };
    const body = { metadata: { finalizers: [...finalizers], resourceVersion, uid } };
    try {
      await client.resource(resource).patch(target, { type: 'merge', body });
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  };

  return createController({
    name,
    watches: [watchObjects(informer), ...users],
    clock,
    logger,
    metrics,
    async reconcile(key) {
      const object = informer.lister.get(splitKey(key));
      if (!object) return;
      const { finalizers = [] } = object.metadata;
      const isProtected = finalizers.includes(finalizer);
      if (isTerminating(object) && isProtected && !(await isInUse(object))) {
        const others = finalizers.filter((entry) => entry !== finalizer);
        await writeFinalizers(object, others);
      } else if (!isTerminating(object) && !isProtected) {
        await writeFinalizers(object, [...finalizers, finalizer]);
      }
    },
  });
}
