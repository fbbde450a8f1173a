// Tracks how long the volumes of pending members have been lost (OS-414). The timer restarts with a
// new controller, and whenever a volume cannot be read.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { keyOf, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { nodes, persistentVolumes } from '../../../core/api/resources.ts';
import { isPinnedToMissingNode } from '../../../core/api/storage/lost-volume.ts';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { claimNames } from '../../../core/api/ordinal/members.ts';
import { ordinalOf } from '../plan/identity.ts';
import type { Snapshot } from '../plan/snapshot.ts';

export class LostVolumes {
  /** By the key of the set and the UID of the PVC. */
  readonly #sinceMs = new Map<string, ReadonlyMap<string, number>>();

  async look(
    { set, pods, claim }: { set: AnySet; pods: readonly Pod[]; claim: Snapshot['claim'] },
    { client, clock }: { client: Client; clock: Clock },
  ): Promise<Snapshot['lostForMs']> {
    const known = this.#sinceMs.get(keyOf(set));
    const lost = new Map<string, number>();
    for (const pod of pods.filter(({ spec }) => !spec?.nodeName)) {
      for (const one of claimNames(set, ordinalOf(pod)).flatMap((name) => claim(name) ?? [])) {
        const isGone = await isLost(client, one).catch(() => false);
        if (isGone) lost.set(uidOf(one), known?.get(uidOf(one)) ?? monotonicMs(clock));
      }
    }
    this.#sinceMs.set(keyOf(set), lost);
    return new Map([...lost].map(([uid, sinceMs]) => [uid, monotonicMs(clock) - sinceMs]));
  }

  forget(key: string): void {
    this.#sinceMs.delete(key);
  }
}

async function isLost(client: Client, { spec, status }: PersistentVolumeClaim): Promise<boolean> {
  if (status?.phase === 'Lost') return true;
  if (!spec?.volumeName) return false;
  const volume = await client.resource(persistentVolumes).get({ name: spec.volumeName });
  if (!volume.spec?.nodeAffinity) return false;
  return isPinnedToMissingNode(volume, (await listAll(client.resource(nodes), {})).items);
}
