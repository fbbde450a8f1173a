// Builds and checks lists.

/** Adds an item to the list of `key`, and creates that list if it is missing. */
export function append<K, T>(lists: Map<K, T[]>, key: K, item: T): void {
  const list = lists.get(key);
  if (list) list.push(item);
  else lists.set(key, [item]);
}

export const isListOf = (value: unknown, isValid: (item: unknown) => boolean) =>
  Array.isArray(value) && value.every(isValid);
