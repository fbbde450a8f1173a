// Cancels the pending deletion of PVCs that are needed again (OS-324).
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { uidOf } from '../../../../core/api/meta/object.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { retentionPolicy } from '../../../../core/api/ordinal/retention-policy.ts';
import { claimChanges, claimsOfOrdinal } from '../claim-changes.ts';
import type { FoundMembers } from '../find-members.ts';
import { mayHoldOnlyCopy } from '../leader/take-over.ts';
import type { Snapshot, MemberTask } from '../snapshot.ts';

/**
 * OS-324: removes the pod's ownership of PVCs that are needed again. This comes first, because the
 * pod may disappear while the set waits for another member.
 */
export function planClaimDisowning(snapshot: Snapshot, { members }: FoundMembers): MemberTask[] {
  const { set, pods } = snapshot;
  if (set.kind !== 'OrdinalSet' || retentionPolicy(set).whenScaled !== 'Delete') return [];
  return pods.flatMap((pod) => {
    const ordinal = ordinalOf(pod);
    const isOwned = ({ metadata }: PersistentVolumeClaim) =>
      metadata.ownerReferences?.some(({ uid }) => uid === uidOf(pod)) === true;
    if (!claimsOfOrdinal(snapshot, ordinal).some(isOwned)) return [];
    const isNeeded = mayHoldOnlyCopy(snapshot, members, pod);
    const changes = claimChanges(snapshot, ordinal, pod, { isNeeded });
    const update = changes.update.filter((claim) => !isOwned(claim));
    const claims = { ...changes, update, create: [], terminating: [] };
    return update.length > 0
      ? [{ ordinal, actions: [{ type: 'update-claims' as const, claims }] }]
      : [];
  });
}
