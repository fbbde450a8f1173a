// Waits for work that runs in parallel. Cleaning up must not begin while some of it still runs.

/** Like `Promise.all`, but rejects only after all tasks have settled. */
export async function allOrFirstError<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(tasks);
  return await Promise.all(tasks);
}

/** Works on `lanes` items at a time, and keeps their order. None starts after a failure. */
export async function mapInLanes<T, R>(
  items: readonly T[],
  lanes: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  let next = 0;
  const lane = async () => {
    try {
      for (let at = next++; at < items.length; at = next++) results[at] = await work(items[at]!);
    } finally {
      next = items.length;
    }
  };
  await allOrFirstError(Array.from({ length: Math.min(lanes, items.length) }, lane));
  return results;
}

/** Each transfer holds several parts of 16 MiB in memory. */
const TRANSFERS_AT_ONCE = 4;

export async function transferAll<T>(items: readonly T[], transfer: (item: T) => Promise<void>) {
  await mapInLanes(items, TRANSFERS_AT_ONCE, transfer);
}
