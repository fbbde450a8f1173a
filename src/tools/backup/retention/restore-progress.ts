// Tells from the objects of a cluster whether the restore of a backup has ended. Pure.
import { keyOf } from '../../../core/api/meta/object.ts';
import {
  hasKeptData,
  isPartlyRestored,
  restoredFromOf,
  RESTORING_ANNOTATION,
} from '../../../core/api/ordinal/restore-marks.ts';
import type { RestoreHold } from '../format/restore-holds.ts';
import type { NamespaceView } from '../objects/namespace-view.ts';
import { findUnfinishedRestores } from '../plan/unfinished-restore.ts';

/**
 * How long a restore counts as unfinished although the cluster shows nothing of it. It may still be
 * checking its backup, or may have been interrupted before its first PVC was full.
 */
const UNMARKED_MS_MAX = 24 * 3600 * 1000;

export interface TargetView extends NamespaceView {
  readonly isNamespaceDeleted?: boolean;
}

/** The PVCs that the marks of an unfinished restore of this backup name, as `namespace/name`. */
export function claimsAwaiting(backup: string, view: NamespaceView): string[] {
  const ofPods = findUnfinishedRestores(view)
    .filter((restore) => restore.backup === backup)
    .flatMap(({ namespace, claimNames }) => claimNames.map((name) => `${namespace}/${name}`));
  const beingFilled = view.claims.filter(
    (claim) =>
      isPartlyRestored(claim) && claim.metadata.annotations?.[RESTORING_ANNOTATION] === backup,
  );
  return [...ofPods, ...beingFilled.map(keyOf)];
}

/** True if the cluster shows that the restore has begun, and has not ended. */
export function isUnderWay(backup: string, hold: RestoreHold, view: NamespaceView): boolean {
  const wanted = new Set(hold.claims);
  if (claimsAwaiting(backup, view).some((claim) => wanted.has(claim))) return true;
  const present = view.claims.filter((claim) => wanted.has(keyOf(claim)));
  const isFilled = present.map((claim) => restoredFromOf(claim) === backup || hasKeptData(claim));
  return hold.isCreating === true && isFilled.includes(true) && present.length < wanted.size;
}

export function hasEnded(
  backup: string,
  hold: RestoreHold,
  { view, nowMs }: { readonly view: TargetView; readonly nowMs: number },
): boolean {
  if (isUnderWay(backup, hold, view)) return false;
  if (nowMs - Date.parse(hold.since) > UNMARKED_MS_MAX) return true;
  return hold.isInterrupted === true && (!hold.isCreating || view.isNamespaceDeleted === true);
}
