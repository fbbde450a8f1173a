// Serializes updates to an asynchronous setting that callers may change faster than it takes
// effect.

/**
 * Applies values one after the other, so that the last one is in effect at the end; those that were
 * overtaken while they waited are skipped. `apply` never rejects.
 */
export function latestInTurn<Value>(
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
