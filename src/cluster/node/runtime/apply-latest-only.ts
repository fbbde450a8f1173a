// Serializes updates to an asynchronous setting that callers may change faster than it takes
// effect.

/**
 * Returns a function that applies values one at a time, so that the last value is in effect at the
 * end. A waiting value is skipped if a newer value arrives. `apply` must never reject.
 */
export function applyLatestOnly<Value>(
  apply: (value: Value) => Promise<void>,
): (value: Value) => void {
  let waiting: { readonly value: Value } | undefined;
  let isApplying = false;
  const applyAll = async () => {
    isApplying = true;
    while (waiting) {
      const { value } = waiting;
      waiting = undefined;
      await apply(value);
    }
    isApplying = false;
  };
  return (value) => {
    waiting = { value };
    if (!isApplying) void applyAll();
  };
}
