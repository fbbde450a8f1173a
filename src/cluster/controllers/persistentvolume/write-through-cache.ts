// An informer's cache, overlaid with our own writes until the informer reports them. Binding a
// volume takes four writes, and each needs the result of the previous one.
import { keyOf, uidOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Informer } from '../../../core/client/informer.ts';

export class WriteThroughCache<T extends KubernetesObject> {
  readonly #informer: Informer<T>;
  readonly #written = new Map<string, T>();

  constructor(informer: Informer<T>) {
    this.#informer = informer;
  }

  /**
   * Subscribes to the informer, whose events then replace our cached writes. Call this only once.
   * Returns a function that unsubscribes.
   */
  connect(): () => void {
    const drop = (object: T) => {
      const written = this.#written.get(keyOf(object));
      if (written && !isNewer(written, object)) this.#written.delete(keyOf(object));
    };
    return this.#informer.addEventHandler({
      add: drop,
      update: (_previous, object) => drop(object),
      delete: (object) => void this.#written.delete(keyOf(object)),
    });
  }

  get(name: { namespace?: string; name: string }): T | undefined {
    const seen = this.#informer.lister.get(name);
    return seen ? this.newest(seen) : this.#written.get(pathOf(name));
  }

  /** Returns the result of our own write if it is newer than `seen`, and otherwise `seen`. */
  newest(seen: T): T {
    const written = this.#written.get(keyOf(seen));
    return written && isNewer(written, seen) ? written : seen;
  }

  /** Caches the result of a write, unless the informer has already seen it. */
  wrote(object: T): T {
    const included = Number(this.#informer.resourceVersion);
    if (Number(object.metadata.resourceVersion) > included)
      this.#written.set(keyOf(object), object);
    return object;
  }
}

function pathOf({ namespace = '', name }: { namespace?: string; name: string }): string {
  return namespace === '' ? name : `${namespace}/${name}`;
}

function isNewer(left: KubernetesObject, right: KubernetesObject): boolean {
  if (uidOf(left) !== uidOf(right)) return false;
  return Number(left.metadata.resourceVersion) > Number(right.metadata.resourceVersion);
}
