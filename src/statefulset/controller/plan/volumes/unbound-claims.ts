// Recreates PVCs that were never bound, after their claim template has been corrected (OS-412).
// They hold no data, and their spec is immutable, so they are deleted and created again.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import {
  CLAIM_TEMPLATE_ANNOTATION,
  recordedTemplateHashOf,
  dataSourceOf,
} from '../../../../core/api/ordinal/claim-marks.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { isPending } from '../../../../core/workload/plan/pod-state.ts';
import { buildClaims } from '../claims.ts';
import type { Member } from '../member.ts';
import type { Action, Snapshot } from '../snapshot.ts';

const wasNeverBound = (claim: PersistentVolumeClaim) =>
  claim.status?.phase === 'Pending' && !claim.spec?.volumeName && !isTerminating(claim);

/**
 * For a PVC without our template annotation: true if it was never bound and could have been created
 * from the template.
 */
export function mayBeFromTemplate(found: PersistentVolumeClaim, wanted: PersistentVolumeClaim) {
  const className = wanted.spec?.storageClassName ?? classOf(found);
  const isSame =
    classOf(found) === className && semanticEqual(dataSourceOf(found), dataSourceOf(wanted));
  return wasNeverBound(found) && isSame;
}

function isOutdated(found: PersistentVolumeClaim, wanted: PersistentVolumeClaim): boolean {
  if (!wasNeverBound(found)) return false;
  const mark = recordedTemplateHashOf(found);
  if (mark !== undefined) return mark !== wanted.metadata.annotations?.[CLAIM_TEMPLATE_ANNOTATION];
  // A user may have created a PVC without our annotation on purpose, to give one member another
  // class or other data. Replace it only if it has no class, data source or selector.
  const { name: source } = dataSourceOf(found);
  const hasNoClass = found.spec?.storageClassName === undefined && classOf(found) === '';
  return hasNoClass && source === undefined && !found.spec?.selector && classOf(wanted) !== '';
}

/** Returns the actions that replace a member's outdated, unbound PVCs. Empty if there are none. */
export function replaceUnboundClaims({ set, claim }: Snapshot, { pod, ordinal }: Member): Action[] {
  if (set.kind !== 'OrdinalSet' || (pod && !isPending(pod))) return [];
  const outdated = buildClaims(set, ordinal).flatMap((wanted) => {
    const found = claim(nameOf(wanted));
    return found && isOutdated(found, wanted) ? [found] : [];
  });
  // Delete a scheduled pod first, because it would keep the old PVC from being deleted. An
  // unscheduled pod simply waits for the new PVC.
  if (outdated.length > 0 && pod?.spec?.nodeName && !isTerminating(pod)) {
    return [{ type: 'delete-pod', name: nameOf(pod), uid: uidOf(pod), why: 'update' }];
  }
  return outdated.map((found) => ({ type: 'delete-claim', claim: found }));
}
