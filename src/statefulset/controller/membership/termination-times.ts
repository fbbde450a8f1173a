// Measures how long pods have been terminating on the controller's monotonic clock. Deletion
// timestamps come from another machine, and the wall clock can jump.
import type { Pod } from '../../../core/api/generated/types.ts';
import { isTerminating, uidOf } from '../../../core/api/meta/object.ts';

export class TerminationTimes {
  /** By set key and pod UID: when each pod was first seen terminating. */
  readonly #since = new Map<string, ReadonlyMap<string, number>>();

  /**
   * Returns how long each pod has been terminating, in milliseconds by UID. `nowMs` is monotonic
   * time, and a newly seen pod has 0.
   */
  look(key: string, pods: readonly Pod[], nowMs: number): ReadonlyMap<string, number> {
    const known = this.#since.get(key);
    const ending = pods.filter(isTerminating).map(uidOf);
    const since = new Map(ending.map((uid) => [uid, known?.get(uid) ?? nowMs]));
    if (since.size > 0) this.#since.set(key, since);
    else this.#since.delete(key);
    return new Map([...since].map(([uid, sinceMs]) => [uid, nowMs - sinceMs]));
  }

  forget(key: string): void {
    this.#since.delete(key);
  }
}
