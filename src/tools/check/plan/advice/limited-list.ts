// Distinguishes a `read` request that returns only one page from a loss of data.
import { commonTo, countOf } from '../id-ranges.ts';
import type { DatabaseLayout } from '../layout.ts';
import { acknowledgedOf, type WriteOutcome } from '../write-outcome.ts';

const isPageSize = (count: number) =>
  count >= 10 && (count % 10 === 0 || count % 25 === 0 || Number.isInteger(Math.log2(count)));

export function limitedList({ workload }: DatabaseLayout, { runs, final }: WriteOutcome) {
  const [read] = final?.readable ?? [];
  if (workload !== 'http' || !final || !read) return undefined;
  const kept = commonTo(read.ids, acknowledgedOf(runs));
  // A fault interrupts the writes where its loss ends. A limit cuts between two that succeeded.
  const isNewest = (final.lost.at(-1)?.[1] ?? NaN) + 1 === kept[0]?.[0];
  const isOldest = (kept.at(-1)?.[1] ?? NaN) + 1 === final.lost[0]?.[0];
  if (!isNewest && !isOldest) return undefined;
  const count = countOf(read.ids);
  // The oldest item is the 0 that the login has written.
  const length = (isOldest ? [count + 1, count] : [count]).find(isPageSize);
  if (length === undefined) return undefined;
  return `The answer to http.read seems limited to the ${isNewest ? 'newest' : 'oldest'} ${length} items, so the others may still be stored. Let \`read\` in the options file list all IDs, for example with a higher limit in its query.`;
}
