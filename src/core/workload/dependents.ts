// Finding the dependents of an owner, and waking owners when their dependents change.
import { semanticEqual } from '../api/meta/json-equal.ts';
import { matches, type Selector } from '../api/meta/labels.ts';
import {
  controllerOf,
  isTerminating,
  keyOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../api/meta/object.ts';
import type { Watch } from '../client/controller-context.ts';
import type { Informer, Lister } from '../client/informer.ts';

const BY_CONTROLLER = 'controller';

/** Index value of objects without a controller; no uid looks like it. */
const orphansOf = (namespace: string) => `orphans of ${namespace}`;

export interface Dependents<T> {
  /** Those that the owner of this uid controls. */
  of(ownerUid: string): T[];
  /** The owner's, and those of its namespace that nobody controls: what it may claim (SS-561). */
  candidates(owner: KubernetesObject): T[];
}

/** Keeps the index that finding them without a search needs. */
export function findDependents<T extends KubernetesObject>(informer: Informer<T>): Dependents<T> {
  informer.addIndex(BY_CONTROLLER, (object) => [
    controllerOf(object)?.uid ?? orphansOf(namespaceOf(object)),
  ]);
  const of = (ownerUid: string) => informer.lister.byIndex(BY_CONTROLLER, ownerUid);
  return {
    of,
    candidates: (owner) => [
      ...of(uidOf(owner)),
      ...informer.lister.byIndex(BY_CONTROLLER, orphansOf(namespaceOf(owner))),
    ],
  };
}

export interface Owners<O extends KubernetesObject> {
  readonly informer: Informer<O>;
  /** What the owner would adopt; undefined: nothing. */
  selectorOf(owner: O): Selector | undefined;
}

/** The living owner that the object names as its controller. */
export function ownerOf<O extends KubernetesObject>(
  object: KubernetesObject,
  { resource, lister }: { resource: { kind: string }; lister: Lister<O> },
): O | undefined {
  const reference = controllerOf(object);
  if (reference?.kind !== resource.kind) return undefined;
  const owner = lister.get({ namespace: namespaceOf(object), name: reference.name });
  return owner && uidOf(owner) === reference.uid ? owner : undefined;
}

/**
 * Wakes the controller of a changed object, also the one that it had before; an object without one
 * wakes all that might adopt it (SS-576, SS-577).
 */
export function watchDependents<T extends KubernetesObject, O extends KubernetesObject>(
  informer: Informer<T>,
  owners: Owners<O>,
): Watch {
  return {
    informer,
    subscribe({ enqueue }) {
      const wakeOwner = (object: T) => {
        const owner = ownerOf(object, owners.informer);
        if (owner) enqueue(keyOf(owner));
      };
      const wakeAdopters = (object: T) => {
        if (Object.keys(object.metadata.labels ?? {}).length === 0) return;
        for (const owner of owners.informer.lister.list(namespaceOf(object))) {
          const selector = owners.selectorOf(owner);
          if (selector && matches(selector, object.metadata.labels)) enqueue(keyOf(owner));
        }
      };
      return informer.addEventHandler({
        add(object) {
          if (controllerOf(object)) wakeOwner(object);
          else if (!isTerminating(object)) wakeAdopters(object);
        },
        update(previous, object) {
          const before = controllerOf(previous)?.uid;
          const changed = before !== controllerOf(object)?.uid;
          if (changed) wakeOwner(previous);
          if (controllerOf(object)) return wakeOwner(object);
          const { labels } = object.metadata;
          if (changed || !semanticEqual(previous.metadata.labels, labels)) wakeAdopters(object);
        },
        delete: wakeOwner,
      });
    },
  };
}
