// Keeps the garbage collector from the PVCs of a stalled set (OS-114). The planner corrects their
// owners too, but only member by member, and not for a member that has no pod.
import { keyOf, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import type { WriteLog } from '../../../core/workload/write-log.ts';
import { withoutDroppedOwners } from '../plan/acceptance/retained-claims.ts';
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
    const retained = withoutDroppedOwners(set, claim);
    if (!retained) continue;
    const written = await client.resource(persistentVolumeClaims).update(retained);
    writes.record({ key: keyOf(set), uid: uidOf(set) }, 'claims', written);
  }
}
