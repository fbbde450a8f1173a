// Assertions report our own bugs. Failures of the environment or of input are ordinary errors.

class AssertionError extends Error {
  override name = 'AssertionError';
}

/** Throws AssertionError unless `condition` holds. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(`assertion failed: ${message}`);
}

/** Returns `value` without undefined and null; throws AssertionError naming `what` otherwise. */
export function assertDefined<T>(value: T | undefined | null, what: string): T {
  assert(value !== undefined && value !== null, `${what} is missing`);
  return value;
}
