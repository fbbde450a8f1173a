// A replica that is copied after its primary returns with writes that the primary lacks, and never
// follows it again. So a backup copies the primary last. Pure.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { isClaimOfSet } from '../../../../core/api/ordinal/members.ts';
import { replicationAmong } from '../../../members/plan/companions.ts';

type Claims = readonly PersistentVolumeClaim[];

/** For each PVC of a primary, the PVCs of the other sets that replicate from it. */
export type ReplicaClaims = ReadonlyMap<PersistentVolumeClaim, Claims>;

export function replicaClaimsIn(objects: readonly KubernetesObject[]): ReplicaClaims {
  const claims = objects.filter(isClaim);
  const isNamed = (set: AnySet, name: string) =>
    set.spec?.template.spec?.volumes?.some((one) => one.persistentVolumeClaim?.claimName === name);
  const claimsOf = (set: AnySet) =>
    claims
      .filter((claim) => namespaceOf(claim) === namespaceOf(set))
      .filter((claim) => isClaimOfSet(set, nameOf(claim)) || isNamed(set, nameOf(claim)));
  const result = new Map<PersistentVolumeClaim, Claims>();
  for (const [primary, replicas] of replicationAmong(objects.filter(isSet), objects)) {
    const own = claimsOf(primary);
    const theirs = replicas.flatMap(claimsOf).filter((claim) => !own.includes(claim));
    for (const claim of theirs.length > 0 ? own : []) result.set(claim, theirs);
  }
  return result;
}

/** Whether some of `claims` belong to a replica of one of `primaries`. */
export const replicatesFrom = (claims: Claims, primaries: Claims, replicas: ReplicaClaims) =>
  primaries.some((primary) => replicas.get(primary)?.some((claim) => claims.includes(claim)));

/**
 * Moves each replica directly before its primary, and keeps the order otherwise. The shorter the
 * time between the two, the more likely the primary still has the log that the replica needs.
 */
export function primariesLast<T>(
  items: readonly T[],
  claimsOf: (item: T) => Claims,
  replicas: ReplicaClaims,
): T[] {
  if (replicas.size === 0) return [...items];
  const follows = (item: T, other: T) =>
    item !== other && replicatesFrom(claimsOf(item), claimsOf(other), replicas);
  const seen = new Set<T>();
  const withReplicas = (item: T): T[] => {
    if (seen.has(item)) return [];
    seen.add(item);
    return [...items.filter((other) => follows(other, item)).flatMap(withReplicas), item];
  };
  const independent = items.filter((item) => !items.some((other) => follows(item, other)));
  // Sets that name each other are not among the independent ones.
  return [...independent, ...items].flatMap(withReplicas);
}
