// Deletes the files that restic cannot overwrite safely. It then writes them anew. Pure.
// - Before 0.20, it replaces a file that has several hard links with an empty one, and then writes
//   only the parts that differed, so the rest is zeros.
// - It opens a FIFO in the place of a regular file, and waits for a reader forever.
// - It fills the holes of a file that exists, which may then be larger than the volume.
import { findPruneExpression } from '../../../../core/volume-copy/archive-scripts.ts';
import type { WritablePath } from '../../../../core/volume-guard/plan/reason.ts';

/** The exit code if a file may be left. restic has no such code. */
export const UNSAFE_FILES_LEFT = 97;

/** BusyBox's `find` cannot compare the size of a file with its blocks. */
const WITH_HOLES = `-o -type f -size +2048 -exec sh -c 'for f; do
  [ $(($(stat -c "%s - %b * %B" "$f"))) -lt 1048576 ] || rm -f "$f" || exit; done' sh {} +`;

/**
 * Leaves no such file outside the `excluded` entries, and otherwise exits. Only names are removed,
 * so an excluded file keeps its content.
 */
export const deleteUnsafeFilesScript = (
  path: WritablePath,
  { excluded, keepsHoles }: { readonly excluded: readonly string[]; readonly keepsHoles: boolean },
) =>
  `(cd ${path} && find . ${findPruneExpression(excluded)} \\( -type p -o -type f -links +1 \\) -exec rm -f {} + ${keepsHoles ? WITH_HOLES : ''}) || exit ${UNSAFE_FILES_LEFT}`;
