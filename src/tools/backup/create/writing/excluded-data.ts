// Says what the annotations of PVCs leave out of a backup, and which of their paths match nothing.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { titleOf, keyOf } from '../../../../core/api/meta/object.ts';
import { isBlock } from '../../../../core/api/storage/volume-disk.ts';
import { shellWord } from '../../../../core/base/pure/shell-words.ts';
import { mountPathOf, outputOf, type Shell } from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import type { LeftOutItem } from '../../format/backup-format.ts';
import { excludedPaths } from '../../format/exclusions.ts';
import { partOf } from '../../format/partial.ts';
import { EXCLUDE_ANNOTATION, isExcluded } from '../../plan/excluded-claims.ts';
import type { BackupOutput } from './part-writer.ts';

/** Records the excluded paths that the mounted volumes lack. A failure records nothing. */
export async function checkExclusions(
  shell: Shell,
  { claims, output }: { claims: readonly PersistentVolumeClaim[]; output: BackupOutput },
  { signal }: OperationContext,
): Promise<void> {
  for (const [index, claim] of claims.entries()) {
    const paths = isBlock(claim) ? [] : excludedPaths(claim);
    if (paths.length === 0) continue;
    const words = paths.map((path) => shellWord(`./${path}`)).join(' ');
    const script = `cd ${mountPathOf(index)} && for path in ${words}; do [ -e "$path" ] || [ -L "$path" ] || echo "$path"; done`;
    const lines = await outputOf(shell, script).catch(() => signal.throwIfAborted());
    const unmatched = paths.filter((path) => lines?.split('\n').includes(`./${path}`));
    output.unmatchedExclusions.set(keyOf(claim), unmatched);
  }
}

/** The notes on what was left out, and the warnings about paths that have left out nothing. */
export function describeExclusions(
  claims: readonly PersistentVolumeClaim[],
  { measures, unmatchedExclusions }: Pick<BackupOutput, 'measures' | 'unmatchedExclusions'>,
): { notes: LeftOutItem[]; warnings: string[] } {
  const notes: LeftOutItem[] = [];
  const warnings: string[] = [];
  const textOf = (paths: readonly string[]) => paths.map((path) => `/${path}`).join(',');
  for (const claim of claims) {
    const paths = measures.has(keyOf(claim)) ? excludedPaths(claim) : [];
    const unmatched = unmatchedExclusions.get(keyOf(claim)) ?? [];
    const matched = paths.filter((path) => !unmatched.includes(path));
    const leftOut = isExcluded(claim) ? 'all its data' : textOf(matched);
    if (leftOut !== '') {
      const reason = `its annotation ${EXCLUDE_ANNOTATION} leaves out ${leftOut}`;
      notes.push(partOf('excluded-data', claim, reason));
    }
    if (unmatched.length === 0) continue;
    warnings.push(
      `warning: ${textOf(unmatched)} in the annotation ${EXCLUDE_ANNOTATION} of ${titleOf(claim)} matches nothing; a path begins at the root of the volume, not at that of the container`,
    );
  }
  return { notes, warnings };
}
