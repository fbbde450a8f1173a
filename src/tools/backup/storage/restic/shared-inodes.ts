// restic before 0.20 replaces a file that has several hard links with an empty one, and then writes
// only the parts that differed, so the rest is zeros. Such files are therefore deleted before it
// runs. It writes them anew, and creates the hard links of the backup. Pure.
import { findPruneExpression } from '../../../../core/volume-copy/archive-scripts.ts';
import type { WritablePath } from '../../../../core/volume-guard/plan/reason.ts';

/** The exit code if a file may be left. restic has no such code. */
export const SHARED_INODES_LEFT = 97;

/**
 * Leaves no file with a second name outside the `excluded` entries, and otherwise exits. Only names
 * are removed, so an excluded file keeps its content.
 */
export const unlinkSharedInodesScript = (path: WritablePath, excluded: readonly string[]) =>
  `(cd ${path} && find . ${findPruneExpression(excluded)} -type f -links +1 -exec rm -f {} +) || exit ${SHARED_INODES_LEFT}`;
