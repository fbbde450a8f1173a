// Caches the results of pure functions of API objects. An object from an informer or from the API
// server never changes, so its identity stands for its content.

/** The function, computed once for each object. */
export function memoized<K extends object, V extends object>(
  compute: (key: K) => V,
): (key: K) => V {
  const results = new WeakMap<K, V>();
  return (key) => {
    let result = results.get(key);
    if (!result) results.set(key, (result = compute(key)));
    return result;
  };
}

/**
 * Memoizes a function of two arguments, so that it runs once for each pair of object and argument.
 */
export function memoizedPair<K extends object, A, V extends object>(
  compute: (key: K, argument: A) => V,
): (key: K, argument: A) => V {
  const resultsOf = memoized<K, Map<A, V>>(() => new Map());
  return (key, argument) => {
    const results = resultsOf(key);
    let result = results.get(argument);
    if (!result) results.set(argument, (result = compute(key, argument)));
    return result;
  };
}

const NONE: readonly never[] = [];

/** Finds the items with a key, in order. Each list is indexed once, and must not change. */
export function indexedBy<T>(keysOf: (item: T) => string | readonly string[]) {
  const indexOf = memoized((list: readonly T[]) => {
    const index = new Map<string, T[]>();
    for (const item of list) {
      const keys = keysOf(item);
      for (const key of typeof keys === 'string' ? [keys] : new Set(keys))
        if (!index.get(key)?.push(item)) index.set(key, [item]);
    }
    return index;
  });
  return <U extends T>(list: readonly U[] | undefined, key: string) =>
    ((list && indexOf(list).get(key)) ?? NONE) as readonly U[];
}
