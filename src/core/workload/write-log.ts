// A sync must never decide on caches older than the controller's own last writes (SS-801 … SS-803).
import type { KubernetesObject } from '../api/meta/object.ts';

interface Written<Cache> {
  uid: string;
  versions: Map<Cache, bigint>;
}

/** The object on whose behalf a controller writes. The UID tells a recreated one apart. */
export interface Owner {
  readonly key: string;
  readonly uid: string;
}

/**
 * Parses a resourceVersion for comparison. Returns undefined if it is not a number, and such a
 * version never blocks a sync (SS-803).
 */
function comparable(resourceVersion: string | undefined): bigint | undefined {
  return /^[0-9]+$/.test(resourceVersion ?? '') ? BigInt(resourceVersion ?? '0') : undefined;
}

/** Remembers, for each owner, the newest resourceVersion it got back from its own writes. */
export class WriteLog<Cache extends string = string> {
  readonly #written = new Map<string, Written<Cache>>();
  /** The UIDs of deleted owners that are still in the cache. */
  readonly #gone = new Map<string, string>();

  record(owner: Owner, cache: Cache, written: KubernetesObject): void {
    const version = comparable(written.metadata.resourceVersion);
    if (version === undefined) return;
    let entry = this.#written.get(owner.key);
    if (entry?.uid !== owner.uid) {
      entry = { uid: owner.uid, versions: new Map() };
      this.#written.set(owner.key, entry);
    }
    if (version > (entry.versions.get(cache) ?? 0n)) entry.versions.set(cache, version);
  }

  /** The cache that lags behind this owner's own writes, or undefined when all are fresh. */
  staleCache(key: string, cacheVersions: Readonly<Record<Cache, string>>): Cache | undefined {
    const entry = this.#written.get(key);
    if (!entry) return undefined;
    for (const [cache, version] of entry.versions) {
      const seen = comparable(cacheVersions[cache]);
      if (seen !== undefined && seen < version) return cache;
      entry.versions.delete(cache);
    }
    this.#written.delete(key);
    return undefined;
  }

  /** Records that the owner was deleted, so that its stale cached copy is not acted on. */
  recordGone({ key, uid }: Owner): void {
    this.#gone.set(key, uid);
  }

  isGone({ key, uid }: Owner): boolean {
    return this.#gone.get(key) === uid;
  }

  /** Forgets an owner that is gone from the cache too. */
  forget(key: string): void {
    this.#written.delete(key);
    this.#gone.delete(key);
  }
}
