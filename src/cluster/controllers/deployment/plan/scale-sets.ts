// Sizes the ReplicaSets of a Deployment that is being scaled or is paused. The proportions between
// the ReplicaSets are kept, so that scaling does not speed up a rollout.
import type { Deployment, ReplicaSet } from '../../../../core/api/generated/types.ts';
import { isObserved } from '../../../../core/api/meta/object.ts';
import { isRolling, maxSurge, maxUnavailable, replicasOf } from './fenceposts.ts';
import {
  activeSets,
  allSets,
  availableReplicasOf,
  byCreation,
  sizeOf,
  certainlyAvailableReplicasOf,
  sumOverReplicaSets,
  type DeploymentReplicaSets,
} from './replica-sets.ts';
import {
  DESIRED_REPLICAS,
  MAX_REPLICAS,
  sizeAnnotation,
  withReplicaAnnotations,
} from './set-annotations.ts';

/** Returns the set unchanged if it already has that size. */
export function resize(set: ReplicaSet, size: number, deployment: Deployment): ReplicaSet {
  return sizeOf(set) === size ? set : resized(set, size, deployment);
}

function resized(set: ReplicaSet, size: number, deployment: Deployment): ReplicaSet {
  const marked = withReplicaAnnotations(set, deployment);
  if (sizeOf(set) === size || !marked.spec) return marked;
  return { ...marked, spec: { ...marked.spec, replicas: size } };
}

/** True if the Deployment's replicas differ from those that its ReplicaSets were sized for. */
export function isScalingEvent(deployment: Deployment, sets: DeploymentReplicaSets): boolean {
  return activeSets(allSets(sets)).some((set) => {
    const desired = sizeAnnotation(set, DESIRED_REPLICAS);
    return desired !== undefined && desired !== replicasOf(deployment);
  });
}

export function scaleSets(
  deployment: Deployment,
  sets: DeploymentReplicaSets,
): DeploymentReplicaSets {
  const only = activeOrLatest(sets);
  const replicas = replicasOf(deployment);
  if (only) return mapSets(sets, (set) => (set === only ? resize(set, replicas, deployment) : set));
  if (isSaturated(deployment, sets.newSet)) {
    return { ...sets, oldSets: sets.oldSets.map((set) => resize(set, 0, deployment)) };
  }
  return isRolling(deployment) ? scaleInProportion(deployment, sets) : sets;
}

function mapSets(
  { newSet, oldSets }: DeploymentReplicaSets,
  change: (set: ReplicaSet) => ReplicaSet,
): DeploymentReplicaSets {
  return { newSet: newSet && change(newSet), oldSets: oldSets.map(change) };
}

/** The only active ReplicaSet, or the newest if none is active; undefined if several are. */
function activeOrLatest(sets: DeploymentReplicaSets): ReplicaSet | undefined {
  const active = activeSets(allSets(sets));
  if (active.length > 1) return undefined;
  return active[0] ?? sets.newSet ?? sets.oldSets.toSorted(byCreation).at(-1);
}

/** True if `set` has all of the Deployment's replicas, and all of them are available. */
function isSaturated(deployment: Deployment, set: ReplicaSet | undefined): boolean {
  if (!set || !isObserved(set)) return false;
  const sizes = [sizeOf(set), sizeAnnotation(set, DESIRED_REPLICAS), availableReplicasOf(set)];
  return sizes.every((size) => size === replicasOf(deployment));
}

function scaleInProportion(
  deployment: Deployment,
  sets: DeploymentReplicaSets,
): DeploymentReplicaSets {
  const replicas = replicasOf(deployment);
  const allowed = replicas > 0 ? replicas + maxSurge(deployment) : 0;
  const active = activeSets(allSets(sets));
  const toAdd = allowed - sumOverReplicaSets(active, sizeOf);
  const ordered = active.toSorted(
    (left, right) =>
      sizeOf(right) - sizeOf(left) ||
      (toAdd > 0 ? byCreation(right, left) : byCreation(left, right)),
  );
  const sizes = new Map<ReplicaSet, number>();
  let left = toAdd;
  for (const set of ordered) {
    const share = toAdd === 0 ? 0 : within(fractionOf(set, deployment), left);
    sizes.set(set, sizeOf(set) + share);
    left -= share;
  }
  // The largest ReplicaSet gets the rounding remainder.
  const [largest] = ordered;
  if (largest) sizes.set(largest, Math.max((sizes.get(largest) ?? 0) + left, 0));
  spareAvailable(deployment, sizes);
  return mapSets(sets, (set) => {
    const size = sizes.get(set);
    return size === undefined ? set : resized(set, size, deployment);
  });
}

/**
 * If the proportional sizes would leave too few available pods, adjusts them so that unavailable
 * pods are removed instead.
 */
function spareAvailable(deployment: Deployment, sizes: Map<ReplicaSet, number>): void {
  const all = [...sizes].map(([set, size]) => ({
    set,
    size,
    serving: certainlyAvailableReplicasOf(set),
  }));
  const sum = (count: (one: (typeof all)[number]) => number) =>
    all.reduce((sumOverReplicaSets, entry) => sumOverReplicaSets + Math.max(count(entry), 0), 0);
  const needed = replicasOf(deployment) - maxUnavailable(deployment);
  const missing = needed - sum(({ size, serving }) => Math.min(size, serving));
  const spared = Math.min(
    missing,
    sum(({ size, serving }) => serving - size),
  );
  if (spared <= 0) return;
  let more = spared;
  let less = spared;
  for (const { set, size, serving } of all) {
    const change = within(serving - size, serving > size ? more : -less);
    if (change > 0) more -= change;
    else less += change;
    sizes.set(set, size + change);
  }
}

/**
 * Limits `share` to `left`, the replicas that remain to be added (positive) or removed (negative).
 */
function within(share: number, left: number): number {
  if (left === 0) return 0;
  return left > 0 ? Math.min(share, left) : Math.max(share, left);
}

/** The ReplicaSet's proportional change in size when the Deployment is scaled. */
function fractionOf(set: ReplicaSet, deployment: Deployment): number {
  const replicas = replicasOf(deployment);
  if (replicas === 0) return -sizeOf(set);
  const before = sizeAnnotation(set, MAX_REPLICAS) || (deployment.status?.replicas ?? 0);
  if (before === 0) return 0;
  return Math.round((sizeOf(set) * (replicas + maxSurge(deployment))) / before) - sizeOf(set);
}
