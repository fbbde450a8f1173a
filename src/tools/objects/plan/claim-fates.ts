// Decides which PVCs a deletion takes with it, and which it leaves behind.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { isBuiltIn } from '../../../core/api/meta/built-in.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { isBeyondReplicas } from '../../../core/api/ordinal/members.ts';
import { parsePodName } from '../../../core/api/ordinal/pod-identity.ts';
import { definedKindOf, groupKindOf, kindAndNameOf } from '../../lint/plan/object-names.ts';
import {
  deletesClaimsOnScaleDown,
  holdersOf,
  type ClaimWithVolume,
  type FindObject,
} from '../../owners/plan/deleters.ts';
import { remoteClaimsOf } from '../../owners/plan/remote-claims.ts';

export interface KnownClaim extends Omit<ClaimWithVolume, 'persistent'> {
  readonly claim: PersistentVolumeClaim;
  /** The pods that mount it. */
  readonly pods: readonly Pod[];
}

export interface KnownClaims {
  readonly claims: readonly KnownClaim[];
  readonly sets: readonly AnySet[];
  /** Finds the owners of the PVCs, of their sets and of their pods, and the owners of those. */
  readonly find: FindObject;
}

export interface ClaimFate {
  readonly claim: Pick<PersistentVolumeClaim, 'metadata' | 'spec'>;
  /** The other cluster that has the PVC. Without a name, the PVC stands for any that is there. */
  readonly context?: string;
  /** Such as `is deleted with namespace/shop`. Absent if the PVC outlives its pod. */
  readonly loss?: string;
}

const AFTER_ITS_POD = 'is already being deleted, and disappears when its pod stops';

/** The object, its owners, and their owners. */
function withOwners(object: KubernetesObject, find: FindObject): KubernetesObject[] {
  const all = new Set([object]);
  for (const { metadata } of all) {
    for (const reference of metadata.ownerReferences ?? []) {
      const owner = find(reference, namespaceOf(object));
      if (owner) all.add(owner);
    }
  }
  return [...all];
}

const databasesOf = ({ operators }: KnownClaim) => operators.flatMap(({ object }) => object ?? []);

/** Whether deleting `target` deletes the object, whatever `--cascade` says. */
const contains = (target: KubernetesObject, object: KubernetesObject) =>
  definedKindOf(target) === groupKindOf(object) ||
  (groupKindOf(target) === '/Namespace' && nameOf(target) === namespaceOf(object));

export function fatesAfterDeletion(
  targets: readonly KubernetesObject[],
  { claims, sets, find }: KnownClaims,
  { orphans }: { orphans: boolean },
): ClaimFate[] {
  const byUid = new Map(targets.map((object) => [uidOf(object), object]));
  const clusterScoped = targets.filter((object) => namespaceOf(object) === '');
  /** The target that deletes one of the objects. Of `direct`, that is so even with orphaning. */
  const deleterOf = (objects: readonly KubernetesObject[], direct = objects) =>
    objects
      .map(
        (object) =>
          (orphans && !direct.includes(object) ? undefined : byUid.get(uidOf(object))) ??
          clusterScoped.find((target) => contains(target, object)),
      )
      .find(Boolean);
  const remote = sets.flatMap((set) => {
    if (!deleterOf(withOwners(set, find), [set])) return [];
    const isDeleted = set.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete';
    return remoteFates(set, isDeleted ? deleterOf(withOwners(set, find), []) : undefined);
  });
  const local = claims.flatMap((known): ClaimFate[] => {
    const { claim, set, pods } = known;
    const databases = databasesOf(known);
    if (byUid.has(uidOf(claim))) {
      const users = pods
        .filter((pod) => !deleterOf(withOwners(pod, find), [pod]))
        .map(kindAndNameOf);
      const when =
        users.length > 0 ? ` as soon as it is no longer used by ${users.join(', ')}` : '';
      return [{ claim, loss: `is deleted${when}` }];
    }
    // An operator deletes PVCs by itself, so orphaning does not save them.
    const deleter = deleterOf(holdersOf(known, find).holders, databases);
    if (deleter) return [{ claim, loss: `is deleted with ${kindAndNameOf(deleter)}` }];
    if (isTerminating(claim)) {
      const stops = pods.some((pod) => deleterOf(withOwners(pod, find), [pod]));
      return stops ? [{ claim, loss: AFTER_ITS_POD }] : [];
    }
    const losesSet = set && deleterOf(withOwners(set, find), [set]);
    return losesSet || deleterOf(databases) ? [{ claim }] : [];
  });
  return [...local, ...remote];
}

/** OS-710: the copies are deleted with the set. `deleter` is undefined if their PVCs stay. */
function remoteFates(set: AnySet, deleter: KubernetesObject | undefined): ClaimFate[] {
  const namespace = namespaceOf(set);
  const loss = deleter && { loss: `is deleted with ${kindAndNameOf(deleter)}` };
  return remoteClaimsOf(set).flatMap(({ context, names }) =>
    (loss && names.length === 0 ? [''] : names).map((name) => ({
      claim: { metadata: { name, namespace } },
      context,
      ...loss,
    })),
  );
}

export interface ScaleChange {
  readonly object: KubernetesObject;
  readonly from: number;
  readonly to: number;
}

/** The forecast of a set sees only the PVCs of this cluster. */
export function remoteClaimsKeptBy({ object, to }: ScaleChange) {
  const set: AnySet = object;
  if (!set.spec || deletesClaimsOnScaleDown(set)) return [];
  const scaled = { ...set, spec: { ...set.spec, replicas: to } };
  const isRemoved = (ordinal: number) =>
    !isBeyondReplicas(set, ordinal) && isBeyondReplicas(scaled, ordinal);
  return remoteClaimsOf(set, isRemoved).flatMap(({ context, names }) =>
    names.map((name) => ({ metadata: { name, namespace: namespaceOf(set) }, context })),
  );
}

/** For any kind but a set, whose PVCs the forecast knows. */
export function fatesAfterScaling(
  { object, from, to }: ScaleChange,
  { claims, find }: KnownClaims,
): ClaimFate[] {
  const isBelow = (other: KubernetesObject) =>
    withOwners(other, find).some((owner) => uidOf(owner) === uidOf(object));
  return claims.flatMap((known): ClaimFate[] => {
    const { claim, pods } = known;
    const set: AnySet | undefined = known.set;
    if (isTerminating(claim)) return pods.some(isBelow) ? [{ claim, loss: AFTER_ITS_POD }] : [];
    const owningPod = pods.find((pod) =>
      claim.metadata.ownerReferences?.some(({ uid }) => uid === uidOf(pod)),
    );
    if (owningPod && isBelow(owningPod))
      return [{ claim, loss: `is deleted when ${kindAndNameOf(owningPod)} stops` }];
    const isOperated = !isBuiltIn(object) && [set ?? claim, ...databasesOf(known)].some(isBelow);
    // If one set has all the members, its lowest ordinals stay.
    const stays =
      set?.spec?.replicas === from &&
      !isBeyondReplicas(
        { ...set, spec: { ...set.spec, replicas: to } },
        parsePodName(nameOf(claim)).ordinal,
      );
    return isOperated && !stays
      ? [{ claim, loss: `may be deleted by the operator of ${kindAndNameOf(object)}` }]
      : [];
  });
}
