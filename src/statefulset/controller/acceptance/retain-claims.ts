// Keeps the garbage collector from the PVCs of a stalled set (OS-114). The planner corrects their
// owners too, but only member by member, and not for a member that has no pod.
import type { OwnerReference, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { isTerminating, keyOf, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import type { WriteLog } from '../../../core/workload/write-log.ts';
import { parsePodName } from '../plan/identity.ts';
import { claimNames, podNameOf } from '../../../core/api/ordinal/members.ts';
import { retentionPolicy } from '../plan/retention.ts';
import type { SetCaches, TrackedCache } from '../set-caches.ts';

interface RetainContext {
  readonly client: Client;
  readonly caches: Pick<SetCaches, 'namedClaims'>;
  readonly writes: WriteLog<TrackedCache>;
}

export async function retainClaims(
  set: AnySet,
  { client, caches, writes }: RetainContext,
): Promise<void> {
  for (const claim of caches.namedClaims(set)) {
    const { ownerReferences: owners = [] } = claim.metadata;
    const ownerReferences = owners.filter((owner) => !isDroppedOwner(set, claim, owner));
    if (ownerReferences.length === owners.length || isTerminating(claim)) continue;
    const written = await client
      .resource(persistentVolumeClaims)
      .update({ ...claim, metadata: { ...claim.metadata, ownerReferences } });
    writes.record({ key: keyOf(set), uid: uidOf(set) }, 'claims', written);
  }
}

function isDroppedOwner(set: AnySet, claim: PersistentVolumeClaim, owner: OwnerReference): boolean {
  if (owner.uid === uidOf(set)) return retentionPolicy(set).whenDeleted === 'Retain';
  const { ordinal } = parsePodName(nameOf(claim));
  const isMember = owner.kind === 'Pod' && owner.name === podNameOf(set, ordinal);
  return isMember && claimNames(set, ordinal).includes(nameOf(claim));
}
