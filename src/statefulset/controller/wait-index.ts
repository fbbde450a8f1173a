// Records each set's waits from its last sync, and indexes the sets that wait for a PVC's deletion
// or expansion. PVCs are the only awaited objects without a trigger of their own (SS-833).
import { splitKey } from '../../core/api/meta/object.ts';
import type { Wait } from './plan/snapshot.ts';
import { claimWaitKey } from './plan/waits/waits.ts';

export class WaitIndex {
  readonly #waits = new Map<string, readonly Wait[]>();
  /** Keys of sets by the claim that they wait for, `namespace/PersistentVolumeClaim/name`. */
  readonly #waiters = new Map<string, Set<string>>();

  set(key: string, waits: readonly Wait[]): void {
    this.delete(key);
    if (waits.length === 0) return;
    this.#waits.set(key, waits);
    for (const claim of claimsOf(key, waits)) {
      const waiters = this.#waiters.get(claim) ?? new Set();
      this.#waiters.set(claim, waiters.add(key));
    }
  }

  delete(key: string): void {
    for (const claim of claimsOf(key, this.of(key))) {
      const waiters = this.#waiters.get(claim);
      waiters?.delete(key);
      if (waiters?.size === 0) this.#waiters.delete(claim);
    }
    this.#waits.delete(key);
  }

  of(key: string): readonly Wait[] {
    return this.#waits.get(key) ?? [];
  }

  /** Keys of the sets that wait for a claim of their namespace. */
  waitingForClaim(namespace: string, name: string): readonly string[] {
    return [...(this.#waiters.get(`${namespace}/${claimWaitKey(name)}`) ?? [])];
  }
}

const OF_CLAIMS: readonly Wait['gate'][] = ['ClaimStale', 'ClaimTerminating', 'VolumeGrows'];

function claimsOf(key: string, waits: readonly Wait[]): string[] {
  const { namespace } = splitKey(key);
  const onClaims = waits.filter(({ gate }) => OF_CLAIMS.includes(gate));
  return onClaims.map(({ waitsFor }) => `${namespace}/${waitsFor.object}`);
}
