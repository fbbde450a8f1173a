// Waits for work that runs in parallel. Cleaning up must not begin while some of it still runs.

/** Like `Promise.all`, but rejects only after all tasks have settled. */
export async function allOrFirstError<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(tasks);
  return await Promise.all(tasks);
}

/** Each transfer holds several parts of 16 MiB in memory. */
const TRANSFERS_AT_ONCE = 4;

/** Runs `transfer` for all items, a few at a time. After a failure, no further transfer starts. */
export async function transferAll<T>(items: readonly T[], transfer: (item: T) => Promise<void>) {
  const left = [...items];
  const lane = async () => {
    try {
      while (left.length > 0) await transfer(left.shift()!);
    } finally {
      left.length = 0;
    }
  };
  await allOrFirstError(Array.from({ length: TRANSFERS_AT_ONCE }, lane));
}
