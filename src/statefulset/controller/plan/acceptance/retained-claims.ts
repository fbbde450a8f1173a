// Finds the owners that the PVCs of a stalled set must not have (OS-114).
import type {
  OwnerReference,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { claimNames, podNameOf } from '../../../../core/api/ordinal/members.ts';
import { parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { retentionPolicy } from '../../../../core/api/ordinal/retention-policy.ts';

/** Undefined if the PVC needs no change. */
export function withoutDroppedOwners(
  set: AnySet,
  claim: PersistentVolumeClaim,
): PersistentVolumeClaim | undefined {
  const { ownerReferences: owners = [] } = claim.metadata;
  const ownerReferences = owners.filter((owner) => !isDroppedOwner(set, claim, owner));
  if (ownerReferences.length === owners.length || isTerminating(claim)) return undefined;
  return { ...claim, metadata: { ...claim.metadata, ownerReferences } };
}

function isDroppedOwner(set: AnySet, claim: PersistentVolumeClaim, owner: OwnerReference): boolean {
  if (owner.uid === uidOf(set)) return retentionPolicy(set).whenDeleted === 'Retain';
  const { ordinal } = parsePodName(nameOf(claim));
  const isMember = owner.kind === 'Pod' && owner.name === podNameOf(set, ordinal);
  return isMember && claimNames(set, ordinal).includes(nameOf(claim));
}
