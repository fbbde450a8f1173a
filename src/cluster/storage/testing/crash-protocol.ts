// Shared by crash-writer.ts and crash.test.ts.

/** Small, so that history and segments are compacted constantly. */
export const CRASH_LIMITS = { historyLimit: 500, segmentBytes: 128 * 1024 };

const KEY_COUNT = 40;

/** One of few keys, so that writers collide. */
export function crashKey(number: number): string {
  return `/registry/pods/default/web-${number % KEY_COUNT}`;
}

/** The only valid value of `key` at `revision`. Its length varies with the revision. */
export function crashValue(key: string, revision: number): Buffer {
  return Buffer.alloc(100 + ((revision * 7919) % 9000), `${key}@${revision};`);
}
