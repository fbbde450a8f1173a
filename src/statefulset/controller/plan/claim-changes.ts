// Compares the PVCs of one pod with the claim templates and the retention policy.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { hasLeft, isLeaving } from '../../../core/api/ordinal/hook-marks.ts';
import { claimNames, podNameOf } from '../../../core/api/ordinal/members.ts';
import { buildClaims, mountedClaim } from './claims.ts';
import type { Member } from './member.ts';
import {
  blocksCreation,
  claimMatchesPolicy,
  claimWithPolicy,
  hasUnexpectedController,
} from './retention.ts';
import type { ClaimChanges, Snapshot } from './snapshot.ts';
import { withGrownSize } from './volumes/grown-size.ts';

/** The existing claims of an ordinal, in template order. */
export function claimsOfOrdinal(
  { set, claim }: Snapshot,
  ordinal: number,
): PersistentVolumeClaim[] {
  return claimNames(set, ordinal)
    .map(claim)
    .filter((found) => found !== undefined);
}

/**
 * Returns a PVC that is still owned by an earlier pod of this member, and so blocks the creation of
 * the new pod (SS-258).
 */
export function staleClaim(
  snapshot: Snapshot,
  { podName, ordinal }: Member,
): PersistentVolumeClaim | undefined {
  const owner = { name: podName, uid: '', ordinal };
  return claimsOfOrdinal(snapshot, ordinal).find((found) =>
    blocksCreation(snapshot.set, found, owner),
  );
}

/**
 * Whether the owner references of the pod's existing PVCs match the retention policy. Assumes that
 * the pod mounts the PVCs of its ordinal.
 */
export function claimsMatchPolicy({ set, claim }: Snapshot, ordinal: number, pod: Pod): boolean {
  const templates = set.spec?.volumeClaimTemplates;
  if (!templates?.length) return true;
  const owner = { name: nameOf(pod), uid: uidOf(pod), ordinal };
  for (const template of templates) {
    const found = claim(mountedClaim(pod, nameOf(template)) ?? '');
    if (found && !claimMatchesPolicy(set, found, owner)) return false;
  }
  return true;
}

/**
 * The PVC changes for one pod. `pod` is undefined if it is about to be created. With `isNeeded`,
 * the PVCs are kept when the pod is deleted.
 */
export function claimChanges(
  snapshot: Snapshot,
  ordinal: number,
  pod: Pod | undefined,
  { isNeeded = false } = {},
): ClaimChanges {
  const { set, claim } = snapshot;
  const podName = podNameOf(set, ordinal);
  const isRemovedPermanently = pod !== undefined && isLeaving(set, pod) && hasLeft(pod);
  const uid = pod ? uidOf(pod) : '';
  const owner = { name: podName, uid, ordinal, goesForGood: isRemovedPermanently, isNeeded };
  const names = claimNames(set, ordinal);
  const existing = names.map(claim).filter((found) => found !== undefined);
  const outdated = existing.filter((found) => !claimMatchesPolicy(set, found, owner));
  return {
    podName,
    create:
      existing.length === names.length
        ? []
        : buildClaims(set, ordinal)
            .filter((wanted) => claim(nameOf(wanted)) === undefined)
            .map((wanted) => withGrownSize(snapshot, wanted, ordinal)),
    terminating: existing
      .filter((found) => found.metadata.deletionTimestamp !== undefined)
      .map(nameOf),
    update: outdated.map((found) => claimWithPolicy(set, found, owner)),
    conflicting: outdated.filter((found) => hasUnexpectedController(set, found, owner)).map(nameOf),
  };
}

/** True if no PVC has to be created or updated, and none is terminating. */
export function needsNoChange(changes: ClaimChanges): boolean {
  return (
    changes.create.length === 0 && changes.terminating.length === 0 && changes.update.length === 0
  );
}
