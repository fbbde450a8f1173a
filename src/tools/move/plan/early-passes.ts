// How often the volumes of a member are copied while it still runs.

/** A copy pass that takes less than this leaves little data for the final pass. */
const SHORT_PASS_MS = 500;
/** Limits the passes, because a member may write faster than its data can be copied. */
const EARLY_PASSES_MAX = 6;

/** True if another pass is likely to shorten the time for which the member is down. */
export function needsAnotherEarlyPass(
  { sentBytes, tookMs }: { readonly sentBytes: number; readonly tookMs: number },
  earlierMs: readonly number[],
): boolean {
  const gains = tookMs < 0.7 * (earlierMs.at(-1) ?? Infinity);
  // Looking at many files takes long, even if the member writes to none of them.
  const isLong = tookMs > SHORT_PASS_MS && sentBytes > 0;
  return gains && isLong && earlierMs.length + 1 < EARLY_PASSES_MAX;
}
