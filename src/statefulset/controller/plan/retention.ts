// The claim retention policy: which owner references a claim must carry (section 3 of the rules).
// It works through owner references and the garbage collector only; nothing here deletes a claim.
import type { OwnerReference, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../core/api/ordinal/members.ts';
import { retentionPolicy } from '../../../core/api/ordinal/retention-policy.ts';
import { deletedWith } from '../../../core/volume-guard/plan/reason.ts';
import { ownerReferenceToSet } from './identity.ts';

/** The pod as an owner; a pod that is not created yet has the empty uid (SS-258). */
export interface PodOwner {
  name: string;
  uid: string;
  ordinal: number;
  /** The member is removed permanently, even if the set wants its ordinal again (OS-308). */
  goesForGood?: boolean;
  /** The member may have the only copy of its data (OS-307, OS-321). */
  isNeeded?: boolean;
}

function referencesOf(claim: PersistentVolumeClaim): readonly OwnerReference[] {
  return claim.metadata.ownerReferences ?? [];
}

const isSetReference = (reference: OwnerReference, set: AnySet) =>
  reference.apiVersion === set.apiVersion &&
  reference.kind === set.kind &&
  reference.name === nameOf(set);

const isPodReference = (reference: OwnerReference, pod: PodOwner) =>
  reference.apiVersion === 'v1' && reference.kind === 'Pod' && reference.name === pod.name;

const hasUid = (claim: PersistentVolumeClaim, uid: string) =>
  referencesOf(claim).some((reference) => reference.uid === uid);

function isStaleFor(claim: PersistentVolumeClaim, set: AnySet): boolean {
  const reference = referencesOf(claim).find((candidate) => isSetReference(candidate, set));
  return reference !== undefined && reference.uid !== uidOf(set);
}

function isStaleForPod(claim: PersistentVolumeClaim, pod: PodOwner): boolean {
  const reference = referencesOf(claim).find((candidate) => isPodReference(candidate, pod));
  return reference !== undefined && reference.uid !== pod.uid;
}

/**
 * SS-258, SS-260: true if the PVC is still owned by an earlier pod of this name, and the garbage
 * collector has yet to delete it.
 */
export function blocksCreation(set: AnySet, claim: PersistentVolumeClaim, pod: PodOwner): boolean {
  return retentionPolicy(set).whenScaled === 'Delete' && isStaleForPod(claim, { ...pod, uid: '' });
}

/**
 * SS-265: true if the PVC has a controller other than this set or pod. That controller takes
 * precedence over the retention policy.
 */
export function hasUnexpectedController(
  set: AnySet,
  claim: PersistentVolumeClaim,
  pod: PodOwner,
): boolean {
  const policy = retentionPolicy(set);
  if (policy.whenScaled === 'Retain' && policy.whenDeleted === 'Retain') return false;
  return referencesOf(claim).some((reference) => {
    if (isSetReference(reference, set)) return reference.uid !== uidOf(set);
    if (isPodReference(reference, pod)) return reference.uid !== pod.uid;
    return reference.controller === true;
  });
}

/** SS-268: a reference to the set or pod without the `controller` flag is rewritten. */
function hasOwnReferenceWithoutController(
  set: AnySet,
  claim: PersistentVolumeClaim,
  pod: PodOwner,
): boolean {
  return referencesOf(claim).some(
    ({ uid, controller }) => (uid === uidOf(set) || uid === pod.uid) && controller !== true,
  );
}

/**
 * The owner that the PVC should have under the retention policy (see the table in section 3 of the
 * rules).
 */
function wantedOwner(set: AnySet, pod: PodOwner): 'set' | 'pod' | 'none' {
  const { whenScaled, whenDeleted } = retentionPolicy(set);
  const goes = pod.goesForGood === true || !desiredOrdinals(set).isMember(pod.ordinal);
  if (whenScaled === 'Delete' && goes && pod.isNeeded !== true) return 'pod';
  return whenDeleted === 'Delete' ? 'set' : 'none';
}

/** True when the claim's references need no change (SS-251 … SS-254, SS-264, SS-265, SS-268). */
export function claimMatchesPolicy(
  set: AnySet,
  claim: PersistentVolumeClaim,
  pod: PodOwner,
): boolean {
  if (referencesOf(claim).length === 0) return wantedOwner(set, pod) === 'none';
  if (isStaleFor(claim, set) || isStaleForPod(claim, pod)) return true;
  const ownedBySet = hasUid(claim, uidOf(set));
  const ownedByPod = hasUid(claim, pod.uid);
  if (hasUnexpectedController(set, claim, pod)) return !ownedBySet && !ownedByPod;
  if (hasOwnReferenceWithoutController(set, claim, pod)) return false;
  const owner = wantedOwner(set, pod);
  return ownedBySet === (owner === 'set') && ownedByPod === (owner === 'pod');
}

/** Whether the policy gives the PVC to the pod, so that the garbage collector deletes both. */
export const isDeletedWithPod = (set: AnySet, claim: PersistentVolumeClaim, pod: PodOwner) =>
  !hasUnexpectedController(set, claim, pod) && wantedOwner(set, pod) === 'pod';

const BY_POLICY = { is: 'asked', by: 'persistentVolumeClaimRetentionPolicy' } as const;

/** A copy of the claim with the references that the policy asks for (SS-269). */
export function claimWithPolicy(
  set: AnySet,
  claim: PersistentVolumeClaim,
  pod: PodOwner,
): PersistentVolumeClaim {
  const others = referencesOf(claim).filter(
    (reference) => !isSetReference(reference, set) && !isPodReference(reference, pod),
  );
  const owner = hasUnexpectedController(set, claim, pod) ? 'none' : wantedOwner(set, pod);
  if (owner === 'set') others.push(deletedWith(ownerReferenceToSet(set), BY_POLICY));
  if (owner === 'pod') {
    const reference = { apiVersion: 'v1', kind: 'Pod', name: pod.name, uid: pod.uid };
    others.push(
      deletedWith({ ...reference, controller: true, blockOwnerDeletion: true }, BY_POLICY),
    );
  }
  const { ownerReferences: _dropped, ...metadata } = claim.metadata;
  if (others.length > 0) return { ...claim, metadata: { ...metadata, ownerReferences: others } };
  return { ...claim, metadata };
}
