// Tracks how long the volumes of pending members have been lost (OS-414). The timer restarts with a
// new controller, and whenever a volume cannot be read.
import type { Node, PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { keyOf, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { claimNames } from '../../../core/api/ordinal/members.ts';
import { ordinalOf } from '../../../core/api/ordinal/pod-identity.ts';
import { nodes, persistentVolumes } from '../../../core/api/resources.ts';
import { isPinnedToMissingNode, isTiedToNodes } from '../../../core/api/storage/lost-volume.ts';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import type { Snapshot } from '../plan/snapshot.ts';
import { podsToCheckForLoss } from '../plan/volumes/replacement.ts';

export class LostVolumes {
  /** By the key of the set and the UID of the PVC. */
  readonly #sinceMs = new Map<string, ReadonlyMap<string, number>>();

  async look(
    { set, pods, claim }: { set: AnySet; pods: readonly Pod[]; claim: Snapshot['claim'] },
    { client, clock }: { client: Client; clock: Clock },
  ): Promise<Snapshot['lostForMs']> {
    const known = this.#sinceMs.get(keyOf(set));
    const lost = new Map<string, number>();
    let listing: Promise<{ items: readonly Node[] }> | undefined;
    const listNodes = () => (listing ??= listAll(client.resource(nodes), {}));
    for (const pod of podsToCheckForLoss({ set, pods })) {
      for (const other of claimNames(set, ordinalOf(pod)).flatMap((name) => claim(name) ?? [])) {
        const isGone = await isLost(other, { client, listNodes }).catch(() => false);
        if (isGone) lost.set(uidOf(other), known?.get(uidOf(other)) ?? monotonicMs(clock));
      }
    }
    if (lost.size > 0) this.#sinceMs.set(keyOf(set), lost);
    else this.forget(keyOf(set));
    return new Map([...lost].map(([uid, sinceMs]) => [uid, monotonicMs(clock) - sinceMs]));
  }

  forget(key: string): void {
    this.#sinceMs.delete(key);
  }
}

async function isLost(
  { spec, status }: PersistentVolumeClaim,
  { client, listNodes }: { client: Client; listNodes: () => Promise<{ items: readonly Node[] }> },
): Promise<boolean> {
  if (status?.phase === 'Lost') return true;
  if (!spec?.volumeName) return false;
  const volume = await client.resource(persistentVolumes).get({ name: spec.volumeName });
  return isTiedToNodes(volume) && isPinnedToMissingNode(volume, (await listNodes()).items);
}
