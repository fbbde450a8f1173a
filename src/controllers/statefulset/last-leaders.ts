// Who has led a set last, and for how long nobody does: a pod that is gone tells nothing of that.
import type { Pod } from '../../api/generated/types.ts';
import { keyOf, nameOf } from '../../api/meta/object.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { leads } from './plan/hooks.ts';
import type { Snapshot } from './plan/snapshot.ts';
import { isExtra } from './plan/surge.ts';

export class LastLeaders {
  /** By key of a set; `goneMs` is when nobody was first seen to lead. */
  readonly #known = new Map<string, { name: string; wasExtra: boolean; goneMs?: number }>();

  /** As of `nowMs` of the steady clock. Undefined while one leads, or none ever did. */
  look(set: AnySet, pods: readonly Pod[], nowMs: number): Snapshot['lostLeader'] {
    if (!set.spec?.leader) return undefined;
    const leader = pods.find((pod) => leads(set, pod));
    if (leader) {
      this.#known.set(keyOf(set), { name: nameOf(leader), wasExtra: isExtra(leader) });
      return undefined;
    }
    const last = this.#known.get(keyOf(set));
    return (
      last && { name: last.name, wasExtra: last.wasExtra, forMs: nowMs - (last.goneMs ??= nowMs) }
    );
  }

  forget(key: string): void {
    this.#known.delete(key);
  }
}
