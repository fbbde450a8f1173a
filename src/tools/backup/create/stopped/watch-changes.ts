// Finds out whether anything writes to the volumes that a helper pod has mounted.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { findPruneExpression } from '../../../../core/volume-copy/archive-scripts.ts';
import { mountPathOf, outputOf, type Shell } from '../../../../core/volume-copy/helper-job.ts';
import { excludedPaths } from '../../format/exclusions.ts';
import { archiveFormatOf } from '../../format/volume-data.ts';

/**
 * Starts watching the volumes, which takes two seconds. The returned function reports whether any
 * file has changed since the end of the first second. A raw volume has no file times, so it always
 * counts as changed.
 */
export async function watchFileChanges(shell: Shell, claims: readonly PersistentVolumeClaim[]) {
  if (claims.some((claim) => archiveFormatOf(claim) === 'raw')) return () => Promise.resolve(true);
  // After the flush, the next write through `mmap` changes the times of its file.
  const flush = `sync -f ${claims.map((_, index) => mountPathOf(index)).join(' ')}`;
  const since = Number(await outputOf(shell, `sleep 1; date +%s && ${flush} && sleep 1`));
  const listings = claims.map(
    (claim, index) =>
      `cd ${mountPathOf(index)} && find . -xdev ${findPruneExpression(excludedPaths(claim))} -exec stat -c %Z {} +`,
  );
  const latest = `{ ${listings.join('; ')}; } 2>/dev/null | sort -n | tail -n 1`;
  return async () => !(Number.parseInt(await outputOf(shell, latest)) < since);
}
