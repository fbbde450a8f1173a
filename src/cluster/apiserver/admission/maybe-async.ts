// Chains values that may be promises. A write without webhooks thus stays synchronous, so that no
// other write can come between its admission and its commit.

/** Calls `next` synchronously, unless the value is a promise. */
export function thenMaybeAsync<T, R>(
  value: T | Promise<T>,
  next: (value: T) => R | Promise<R>,
): R | Promise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}

/** Like `Promise.all`, but returns the values synchronously if none of them is a promise. */
export function allMaybeAsync<T>(values: readonly (T | Promise<T>)[]): T[] | Promise<T[]> {
  return values.some((value) => value instanceof Promise) ? Promise.all(values) : (values as T[]);
}
