// The objects of a cluster, and what Kubernetes does when a deployer changes them: it rejects
// changes of immutable fields and the growth of PVCs that cannot expand, creates the PVCs of sets,
// and deletes dependent objects.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { memberClaimParts, ordinalState } from '../../../../core/api/ordinal/members.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import { templateClaimsOf } from '../../../catalog/plan/data/workload.ts';
import type { KnownStorage } from '../../../owners/plan/storage.ts';
import { definedKindOf, groupKindOf, identityOf } from '../object-names.ts';
import type { KindRulesLookup } from '../renders.ts';
import { blockedExpansionOf } from './growth.ts';
import {
  changesOnlyMutableFields,
  rejectionOf,
  updateOf,
  type Rejection,
} from './merged-update.ts';
import type { OutcomeCause, ObjectOutcome, ObjectRefusal } from './outcome.ts';

export interface ClusterOptions {
  readonly rulesOf: KindRulesLookup;
  /**
   * Treats rejected requests as if they had succeeded, to show what happens once the user has
   * worked around them.
   */
  readonly passesRefusals: boolean;
  /**
   * The storage objects of both the cluster and the new version, because changes are applied in no
   * fixed order.
   */
  readonly storage: KnownStorage;
}

export class ClusterModel {
  /** The outcome of each object, by `identityOf`. Untouched objects have no entry. */
  readonly outcomes = new Map<string, ObjectOutcome>();
  readonly refusals: ObjectRefusal[] = [];
  readonly #options: ClusterOptions;
  readonly #initial: ReadonlyMap<string, KubernetesObject>;
  readonly #objects = new Map<string, KubernetesObject>();
  /**
   * Maps an owner's `ownerKey` to the identities of the objects that have referred to that owner.
   */
  readonly #dependents = new Map<string, string[]>();

  constructor(objects: Iterable<KubernetesObject>, options: ClusterOptions) {
    this.#options = options;
    for (const object of objects) this.#store(object);
    this.#initial = new Map(this.#objects);
  }

  get objects(): KubernetesObject[] {
    return [...this.#objects.values()];
  }

  /**
   * Whether a request was rejected, so that the simulated deployer stops where the real one would.
   */
  get hasFailed(): boolean {
    return this.refusals.length > 0 && !this.#options.passesRefusals;
  }

  /** A cluster with the same objects, to which nothing has happened yet. */
  copy(): ClusterModel {
    return new ClusterModel(this.#objects.values(), this.#options);
  }

  find(object: KubernetesObject): KubernetesObject | undefined {
    return this.#objects.get(identityOf(object));
  }

  refuse(refusal: ObjectRefusal): void {
    this.refusals.push(refusal);
  }

  overcome(refusal: ObjectRefusal, sequel: string): void {
    this.refusals[this.refusals.indexOf(refusal)] = { ...refusal, sequel };
  }

  /** What a dry run of `apply` shows. */
  rejectionOf(wanted: KubernetesObject, original = wanted): Rejection | undefined {
    const stored = this.find(wanted);
    const versions = stored && { original, wanted, stored };
    if (!versions || changesOnlyMutableFields(versions)) return undefined;
    const update = updateOf(versions, this.#options.rulesOf);
    return update && rejectionOf(update);
  }

  /** Creates the object, or merges it into the stored one, which came from `original`. */
  apply(wanted: KubernetesObject, original?: KubernetesObject): void {
    const identity = identityOf(wanted);
    const stored = this.#objects.get(identity);
    if (!stored) return this.#create(wanted);
    const versions = { original: original ?? wanted, wanted, stored };
    const rejection = this.rejectionOf(wanted, original);
    const growth = blockedExpansionOf(versions, this.#options.storage);
    const cannotGrow = growth?.obstacle.isCertain === true;
    if (rejection) this.refuse({ is: 'immutable', object: wanted, rejection });
    else if (cannotGrow) this.refuse({ is: 'cannot-expand', object: wanted, ...growth });
    if ((rejection || cannotGrow) && this.hasFailed) return;
    if (!this.outcomes.has(identity)) {
      this.outcomes.set(identity, { action: 'update', object: stored, versions });
    }
    this.#store(withForeignAnnotations(versions));
    this.#syncClaims(wanted, stored);
  }

  /** `orphans` keeps the objects that it owns. */
  delete(object: KubernetesObject, cause: OutcomeCause, { orphans = false } = {}): void {
    const pending = [{ object, cause }];
    for (const next of pending) {
      const identity = identityOf(next.object);
      const stored = this.#objects.get(identity);
      if (!stored) continue;
      this.#objects.delete(identity);
      const initial = this.#initial.get(identity);
      this.outcomes.set(identity, {
        action: initial ? 'delete' : 'skip',
        object: initial ?? stored,
        // If the object is deleted twice, the first cause is kept, because that deletion loses the
        // content.
        cause: this.outcomes.get(identity)?.cause ?? next.cause,
      });
      for (const dependent of this.#goingWith(stored, orphans)) {
        pending.push({ object: dependent, cause: { is: 'dependent', of: stored } });
      }
    }
  }

  #create(object: KubernetesObject): void {
    const identity = identityOf(object);
    const initial = this.#initial.get(identity);
    const { cause } = this.outcomes.get(identity) ?? {};
    const outcome: ObjectOutcome = initial
      ? { action: 'replace', object: initial, cause }
      : { action: 'create', object };
    this.outcomes.set(identity, outcome);
    this.#store(object);
    this.#syncClaims(object);
  }

  #store(object: KubernetesObject): void {
    const identity = identityOf(object);
    this.#objects.set(identity, object);
    for (const { kind, name } of object.metadata.ownerReferences ?? []) {
      append(this.#dependents, `${kind}/${name}`, identity);
    }
  }

  #goingWith(deleted: KubernetesObject, orphans: boolean): KubernetesObject[] {
    if (deleted.kind === 'Namespace') {
      return this.objects.filter((object) => namespaceOf(object) === nameOf(deleted));
    }
    const kind = definedKindOf(deleted);
    const instances = kind ? this.objects.filter((object) => groupKindOf(object) === kind) : [];
    const owned = (this.#dependents.get(ownerKey(deleted)) ?? []).flatMap((identity) => {
      const dependent = this.#objects.get(identity);
      const owners = dependent?.metadata.ownerReferences ?? [];
      const rest = owners.filter((owner) => `${owner.kind}/${owner.name}` !== ownerKey(deleted));
      const isNear = dependent && ['', namespaceOf(dependent)].includes(namespaceOf(deleted));
      if (!isNear || rest.length === owners.length) return [];
      this.#objects.set(identity, withMetadata(dependent, { ownerReferences: rest }));
      return rest.length === 0 && !orphans ? dependent : [];
    });
    return [...instances, ...owned];
  }

  /** What the controller of a set does to its PVCs. */
  #syncClaims(set: KubernetesObject, before?: KubernetesObject): void {
    if (![set, before].some((candidate?: AnySet) => candidate?.spec?.volumeClaimTemplates)) return;
    const wanted = templateClaimsOf(set);
    const staying = new Set(wanted.map(nameOf));
    const mayLoseClaims = before && claimNamingOf(before) !== claimNamingOf(set);
    const leaving = (mayLoseClaims ? templateClaimsOf(before) : []).filter(
      (claim) => !staying.has(nameOf(claim)),
    );
    if (wanted.length + leaving.length === 0) return;
    const { spec } = set as AnySet;
    const policy = spec?.persistentVolumeClaimRetentionPolicy;
    const isOwned = policy?.whenDeleted === 'Delete';
    for (const claim of wanted) {
      const stored = this.find(claim);
      if (!stored) this.#create(claim);
      this.#own(stored ?? claim, set, isOwned);
    }
    for (const stored of leaving.flatMap((claim) => this.find(claim) ?? []))
      this.#own(stored, set, isOwned);
    if (policy?.whenScaled !== 'Delete') return;
    // Only the new templates are used, because a scale-down does not delete the PVCs of a removed
    // template.
    const replicas = { ...spec, replicas: (before as AnySet | undefined)?.spec?.replicas ?? 1 };
    const ordinals = (before as AnySet | undefined)?.spec?.ordinals;
    for (const claim of templateClaimsOf({ ...set, spec: { ...replicas, ordinals } } as AnySet)) {
      if (before && isRemoved(claim, { before, set }))
        this.delete(claim, { is: 'scaled', of: set });
    }
  }

  #own(claim: KubernetesObject, set: KubernetesObject, isOwned: boolean): void {
    const owners = claim.metadata.ownerReferences ?? [];
    const others = owners.filter(({ kind, name }) => `${kind}/${name}` !== ownerKey(set));
    if (!isOwned && others.length === owners.length) return;
    const own = { apiVersion: set.apiVersion, kind: set.kind, name: nameOf(set), uid: '' };
    this.#store(withMetadata(claim, { ownerReferences: isOwned ? [...others, own] : others }));
  }
}

/** An offline member keeps its PVCs, unless it is started again in order to leave (OS-307). */
function isRemoved(claim: KubernetesObject, { before, set }: Record<'before' | 'set', AnySet>) {
  const ordinal = Number(memberClaimParts(nameOf(claim), set)?.ordinal);
  const getsPod = ordinalState(before, ordinal) === 'running' || set.spec?.hooks?.leave;
  return ordinalState(set, ordinal) === 'absent' && getsPod;
}

/** The fields from which the names of a set's PVCs follow. */
const claimNamingOf = ({ spec }: AnySet) =>
  `${spec?.replicas} ${JSON.stringify(spec?.ordinals)} ${spec?.volumeClaimTemplates?.map(nameOf).join()}`;

const ownerKey = (owner: KubernetesObject) => `${owner.kind}/${nameOf(owner)}`;

export const withMetadata = (object: KubernetesObject, more: KubernetesObject['metadata']) => ({
  ...object,
  metadata: { ...object.metadata, ...more },
});

/**
 * Keeps the annotations that others have added to the stored object, such as a protection against
 * deletion, as a real update does.
 */
function withForeignAnnotations(
  versions: Record<'original' | 'wanted' | 'stored', KubernetesObject>,
): KubernetesObject {
  const { original, wanted, stored } = versions;
  const foreign = Object.entries(stored.metadata.annotations ?? {}).filter(
    ([key]) => original.metadata.annotations?.[key] === undefined,
  );
  const annotations = { ...Object.fromEntries(foreign), ...wanted.metadata.annotations };
  const { ownerReferences = stored.metadata.ownerReferences } = wanted.metadata;
  const isOwned =
    ownerReferences && (wanted.metadata.ownerReferences || !original.metadata.ownerReferences);
  return withMetadata(wanted, { annotations, ...(isOwned && { ownerReferences }) });
}
