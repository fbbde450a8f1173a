// The PVCs of a simulated rollout, and what Kubernetes does to them when their pods come and go.
import { claimNames as mountedClaimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { claimNames } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import type {
  ClaimChanges,
  ClaimMigration,
  Snapshot,
} from '../../../../statefulset/controller/plan/snapshot.ts';
import {
  migrationClaim,
  migrationClaimName,
  withoutUncheckedMark,
} from '../../../../statefulset/controller/plan/volumes/migration.ts';

export interface ClaimDeletion {
  /** As it is now, or as the rollout creates it. */
  readonly claim: PersistentVolumeClaim;
  /**
   * `retention`: by `whenScaled: Delete`. `terminating`: it was deleted earlier, and only its pod
   * keeps it. `ephemeral`: it belongs to a generic ephemeral volume. `replacement`: the set gives
   * the member a new PVC.
   */
  readonly cause: 'retention' | 'terminating' | 'ephemeral' | 'replacement';
  /** The rollout itself has created it. */
  readonly isNew: boolean;
}

export class SimulatedClaims {
  readonly created: string[] = [];
  readonly grown = new Set<string>();
  readonly migrated = new Set<string>();
  readonly deleted: ClaimDeletion[] = [];
  readonly #stored: Snapshot['claim'];
  readonly #changed = new Map<string, PersistentVolumeClaim | undefined>();
  readonly #mounted: ReadonlySet<string>;
  readonly #podUids: Set<string>;

  constructor({ claim, pods }: Snapshot) {
    this.#stored = claim;
    this.#mounted = new Set(pods.flatMap(mountedClaimNames));
    this.#podUids = new Set(pods.map(uidOf));
  }

  readonly get = (name: string): PersistentVolumeClaim | undefined => {
    if (this.#changed.has(name)) return this.#changed.get(name);
    const claim = this.#stored(name);
    // Such a PVC is about to disappear, whatever the set does.
    const isGoing =
      claim && !this.#mounted.has(name) && (isTerminating(claim) || this.#isOrphan(claim));
    return isGoing ? undefined : claim;
  };

  /** Returns whether anything changed. */
  write({ create, update }: Pick<ClaimChanges, 'create' | 'update'>): boolean {
    this.created.push(...create.map(nameOf));
    for (const claim of [...create, ...update]) this.#changed.set(nameOf(claim), claim);
    for (const claim of update) if (this.#isOrphan(claim)) this.delete(nameOf(claim), 'retention');
    return create.length + update.length > 0;
  }

  grow(claims: readonly PersistentVolumeClaim[]): boolean {
    for (const claim of claims) {
      this.grown.add(nameOf(claim));
      this.#bind(claim);
    }
    return claims.length > 0;
  }

  /** A step of a migration takes no simulated time, because the duration of the copy is unknown. */
  migrate(set: AnySet, { claim, step }: ClaimMigration): void {
    const next = migrationClaimName(nameOf(claim));
    if (step === 'reserve' || step === 'check') {
      this.#changed.set(next, withoutUncheckedMark(migrationClaim(set, claim)));
      return;
    }
    this.migrated.add(nameOf(claim));
    this.#bind(claim);
    this.#changed.set(next, undefined);
  }

  delete(name: string, cause: ClaimDeletion['cause']): void {
    const isNew = this.created.includes(name);
    const claim = isNew ? this.get(name) : this.#stored(name);
    if (claim) this.deleted.push({ claim, cause, isNew });
    this.#changed.set(name, undefined);
  }

  podCreated(pod: Pod): void {
    this.#podUids.add(uidOf(pod));
  }

  podStarted(pod: Pod): void {
    for (const claim of mountedClaimNames(pod).flatMap((name) => this.get(name) ?? [])) {
      if (claim.status?.phase !== 'Bound') this.#bind(claim);
    }
  }

  /** Does what the garbage collector and the protection of PVCs in use do. */
  podGone(set: AnySet, pod: Pod): void {
    const own = claimNames(set, ordinalOf(pod));
    const names = new Set([...own, ...mountedClaimNames(pod)]);
    const claims = [...names].flatMap((name) => this.get(name) ?? []);
    this.#podUids.delete(uidOf(pod));
    for (const claim of claims) {
      const name = nameOf(claim);
      if (isTerminating(claim)) this.delete(name, 'terminating');
      else if (this.#isOrphan(claim))
        this.delete(name, own.includes(name) ? 'retention' : 'ephemeral');
    }
  }

  #isOrphan(claim: PersistentVolumeClaim): boolean {
    const { ownerReferences: owners = [] } = claim.metadata;
    return (
      owners.length > 0 &&
      owners.every(({ kind, uid }) => kind === 'Pod' && !this.#podUids.has(uid))
    );
  }

  #bind(claim: PersistentVolumeClaim): void {
    const capacity = { ...claim.status?.capacity, ...claim.spec?.resources?.requests };
    const status = { ...claim.status, phase: 'Bound', capacity };
    this.#changed.set(nameOf(claim), { ...claim, status });
  }
}
