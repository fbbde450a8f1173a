// The store of an informer: objects by key, namespace and index. The informer calls the handlers.
import { keyOf, namespaceOf, type KubernetesObject } from '../api/meta/object.ts';
import { assert, assertDefined } from '../base/pure/assert.ts';
import type { Lister } from './informer.ts';

type Values<T> = (object: T) => readonly string[];

interface Index<T> {
  readonly values: Values<T>;
  readonly buckets: Map<string, Map<string, T>>;
}

export class ObjectCache<T extends KubernetesObject> {
  readonly #objects = new Map<string, T>();
  readonly #byNamespace: Index<T> = {
    values: (object) => [namespaceOf(object)],
    buckets: new Map(),
  };
  readonly #indexes = new Map<string, Index<T>>();

  /** Returns new arrays of shared objects. */
  readonly lister: Lister<T> = {
    get: ({ namespace = '', name }) =>
      this.#objects.get(namespace === '' ? name : `${namespace}/${name}`),
    list: (namespace) =>
      namespace === undefined || namespace === ''
        ? [...this.#objects.values()]
        : bucket(this.#byNamespace, namespace),
    byIndex: (index, value) =>
      bucket(assertDefined(this.#indexes.get(index), `index ${index}`), value),
  };

  get(key: string): T | undefined {
    return this.#objects.get(key);
  }

  keys(): string[] {
    return [...this.#objects.keys()];
  }

  /** Stores the object, and returns the previous one. An update keeps its position. */
  set(object: T): T | undefined {
    const key = keyOf(object);
    const previous = this.#objects.get(key);
    this.#objects.set(key, object);
    for (const index of this.#allIndexes()) {
      const values = index.values(object);
      if (previous) {
        const left = index.values(previous).filter((value) => !values.includes(value));
        remove(index, key, left);
      }
      insert(index, key, { object, values });
    }
    return previous;
  }

  /** Removes the key; returns what was there. */
  delete(key: string): T | undefined {
    const previous = this.#objects.get(key);
    if (previous === undefined) return undefined;
    this.#objects.delete(key);
    for (const index of this.#allIndexes()) remove(index, key, index.values(previous));
    return previous;
  }

  /**
   * Adds an index, unless one with this name already exists. Several consumers may request the same
   * index.
   */
  addIndex(name: string, values: Values<T>): void {
    assert(name !== '', 'an index has a name');
    if (this.#indexes.has(name)) return;
    const index: Index<T> = { values, buckets: new Map() };
    this.#indexes.set(name, index);
    for (const [key, object] of this.#objects) {
      insert(index, key, { object, values: values(object) });
    }
  }

  #allIndexes(): Index<T>[] {
    return [this.#byNamespace, ...this.#indexes.values()];
  }
}

function bucket<T>({ buckets }: Index<T>, value: string): T[] {
  return [...(buckets.get(value)?.values() ?? [])];
}

function insert<T>(
  { buckets }: Index<T>,
  key: string,
  { object, values }: { object: T; values: readonly string[] },
): void {
  for (const value of values) {
    const entries = buckets.get(value) ?? new Map<string, T>();
    buckets.set(value, entries.set(key, object));
  }
}

function remove<T>({ buckets }: Index<T>, key: string, values: readonly string[]): void {
  for (const value of values) {
    const entries = buckets.get(value);
    entries?.delete(key);
    if (entries?.size === 0) buckets.delete(value);
  }
}
