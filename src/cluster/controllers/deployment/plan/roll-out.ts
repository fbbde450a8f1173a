// Plans one step of a rolling update, which moves replicas from the old ReplicaSets to the new one.
import type { Deployment, ReplicaSet } from '../../../../core/api/generated/types.ts';
import { isObserved } from '../../../../core/api/meta/object.ts';
import { isRolling, maxSurge, maxUnavailable, replicasOf } from './fenceposts.ts';
import {
  activeSets,
  allSets,
  byCreation,
  certainlyAvailableReplicasOf,
  sizeOf,
  sumOverReplicaSets,
  type DeploymentReplicaSets,
} from './replica-sets.ts';
import { resize } from './scale-sets.ts';

type FullSets = DeploymentReplicaSets & { readonly newSet: ReplicaSet };

/** The size of the new set that the surge allows now. */
export function newReplicaSetSize(deployment: Deployment, sets: FullSets): number {
  const replicas = replicasOf(deployment);
  if (!isRolling(deployment)) return replicas;
  const size = sizeOf(sets.newSet);
  const room = replicas + maxSurge(deployment) - sumOverReplicaSets(allSets(sets), sizeOf);
  return room <= 0 ? size : size + Math.min(room, replicas - size);
}

/** Scales the new set up if possible, and otherwise the old ones down as availability allows. */
export function rollingUpdateStep(deployment: Deployment, sets: FullSets): DeploymentReplicaSets {
  const { newSet } = sets;
  const size = sizeOf(newSet);
  const replicas = replicasOf(deployment);
  const next =
    size > replicas ? replicas : size < replicas ? newReplicaSetSize(deployment, sets) : size;
  if (next !== size) return { ...sets, newSet: resize(newSet, next, deployment) };
  return { ...sets, oldSets: shrinkOld(deployment, sets) };
}

function shrinkOld(deployment: Deployment, sets: FullSets): readonly ReplicaSet[] {
  const { newSet, oldSets } = sets;
  // Wait until every ReplicaSet's status is current, because acting on a stale status would repeat
  // the last scale-down.
  if (!allSets(sets).every(isObserved)) return oldSets;
  const minAvailable = replicasOf(deployment) - maxUnavailable(deployment);
  // Unavailable new pods must not replace available old ones.
  const unavailable = sizeOf(newSet) - certainlyAvailableReplicasOf(newSet);
  const spare = sumOverReplicaSets(allSets(sets), sizeOf) - minAvailable - unavailable;
  if (activeSets(oldSets).length === 0 || spare <= 0) return oldSets;
  const healthy = shrink(oldSets, {
    deployment,
    by: spare,
    // Remove unavailable pods first, because they would only block the update.
    most: (set) => sizeOf(set) - certainlyAvailableReplicasOf(set),
  });
  const available = sumOverReplicaSets([...oldSets, newSet], certainlyAvailableReplicasOf);
  return shrink(healthy, { deployment, by: available - minAvailable, most: sizeOf });
}

/**
 * Scales the ReplicaSets down by up to `by` pods in total, oldest ReplicaSet first. `most` limits
 * how many pods each one loses.
 */
function shrink(
  sets: readonly ReplicaSet[],
  bounds: {
    readonly deployment: Deployment;
    readonly by: number;
    readonly most: (set: ReplicaSet) => number;
  },
): ReplicaSet[] {
  const { deployment, by, most } = bounds;
  let left = by;
  return sets.toSorted(byCreation).map((set) => {
    const count = Math.max(Math.min(left, most(set), sizeOf(set)), 0);
    left -= count;
    return resize(set, sizeOf(set) - count, deployment);
  });
}
