// Which claims have to be copied at one moment: the members of a set may rely on each other. Pure.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import {
  controllerOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { isMemberClaim } from '../../objects/set-objects.ts';
import type { ClaimGroup } from './snapshots.ts';

/**
 * Returns one group for each set that has several PVCs, and a group of its own for every other PVC.
 */
export function claimGroups(
  claims: readonly PersistentVolumeClaim[],
  objects: readonly KubernetesObject[],
): ClaimGroup[] {
  const groups: ClaimGroup[] = [];
  let rest = claims;
  const sets = objects.filter(isSet);
  for (const set of sets) {
    const { selector, together } = withSiblings(set, sets);
    const isOfSet = (claim: PersistentVolumeClaim) =>
      namespaceOf(claim) === namespaceOf(set) &&
      together.some((candidate) => isMemberClaim(claim, candidate)) &&
      matches(selectorFromObject(selector), claim.metadata.labels);
    const own = rest.filter(isOfSet);
    if (!selector || own.length < 2) continue;
    groups.push({ selector, claims: own });
    rest = rest.filter((claim) => !own.includes(claim));
  }
  return [...groups, ...rest.map((claim) => ({ claims: [claim] }))];
}

/**
 * Returns the sets to snapshot together with `set`, and their selector. The sets of one operator's
 * object count as one database if their selectors share a label.
 */
function withSiblings(set: AnySet, sets: readonly AnySet[]) {
  const owner = controllerOf(set)?.uid;
  const siblings = sets.filter(
    (other) => owner !== undefined && controllerOf(other)?.uid === owner,
  );
  const labelsOf = ({ spec }: AnySet) => spec?.selector?.matchLabels ?? {};
  const shared = Object.entries(labelsOf(set)).filter(([key, value]) =>
    siblings.every((other) => labelsOf(other)[key] === value),
  );
  if (siblings.length < 2 || shared.length === 0)
    return { selector: set.spec?.selector, together: [set] };
  return { selector: { matchLabels: Object.fromEntries(shared) }, together: siblings };
}
