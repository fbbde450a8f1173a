// Continues after something that is usually done already. A write that calls no webhook stays one
// turn of the event loop, so that no other write comes between its decision and itself.

/** `next` of the value: at once, or later when it is a promise. */
export function whenDone<T, R>(
  value: T | Promise<T>,
  next: (value: T) => R | Promise<R>,
): R | Promise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}

/** All values: at once, or later if any of them is a promise. */
export function allDone<T>(values: readonly (T | Promise<T>)[]): T[] | Promise<T[]> {
  return values.some((value) => value instanceof Promise) ? Promise.all(values) : (values as T[]);
}
