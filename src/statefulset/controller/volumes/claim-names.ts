// Detects two sets that would use the same PVC names (OS-409).
import { keyOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { isForbidden, isNotFound } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  nameCollisionsOf,
  claimCollisionMessage,
  type NameCollision,
} from '../../../core/api/ordinal/same-claims.ts';
import { statefulSets } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import type { Lister } from '../../../core/client/informer.ts';

export interface ClaimNamesOptions {
  readonly client: Client;
  readonly sets: Lister<AnySet>;
}

export class ClaimNameConflicts {
  readonly #options: ClaimNamesOptions;
  /**
   * The version of each set that was found to have no collision. It needs no recheck, because in a
   * later collision it is the newer set that is rejected.
   */
  readonly #alone = new Map<string, string>();

  constructor(options: ClaimNamesOptions) {
    this.#options = options;
  }

  /** Returns the error for a PVC name collision. Most sets need no API request. */
  async fault(set: AnySet): Promise<string | undefined> {
    const collisions = set.kind === 'OrdinalSet' ? nameCollisionsOf(set) : [];
    if (collisions.length === 0) return undefined;
    const version = `${uidOf(set)} ${set.metadata.generation} ${JSON.stringify(collisions)}`;
    if (this.#alone.get(keyOf(set)) === version) return undefined;
    for (const collision of collisions) {
      for (const other of await this.#named(namespaceOf(set), collision)) {
        const fault = claimCollisionMessage(set, collision, other);
        if (fault !== undefined) return fault;
      }
    }
    this.#alone.set(keyOf(set), version);
    return undefined;
  }

  forget(key: string): void {
    this.#alone.delete(key);
  }

  async #named(namespace: string, { set: name }: NameCollision): Promise<AnySet[]> {
    const { client, sets } = this.#options;
    const own = sets.get({ namespace, name });
    try {
      const other = await client.resource(statefulSets).get({ namespace, name });
      return own ? [own, other] : [other];
    } catch (error) {
      // Without permission to read the other set, a collision cannot be detected.
      if (!isNotFound(error) && !isForbidden(error)) throw error;
      return own ? [own] : [];
    }
  }
}
