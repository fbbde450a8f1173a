// Maintains the copies of a multi-cluster set in its other clusters. Each copy owns the members in
// its cluster and records the ordinal assignment. If its cluster becomes the home cluster, the copy
// takes over the decisions.
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  controllerOf,
  isTerminating,
  keyOf,
  nameOf,
  splitKey,
  uidOf,
} from '../../../core/api/meta/object.ts';
import { ignoring, isConflict, isNotFound } from '../../../core/api/meta/status-error.ts';
import {
  type AnySet,
  type AnySetSpec,
  type ClusterAssignment,
  isDividedSet,
  ordinalSets,
} from '../../../core/api/ordinal/any-set.ts';
import { controllerRevisions, pods } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { stallOf } from '../plan/acceptance/stalled-set.ts';
import { isClusterUnused, unfencedUnreachableClusters } from '../plan/divided/division.ts';
import { membersIn } from '../plan/divided/observation.ts';
import { specOfCopies, updatedCopy } from '../plan/divided/outside-changes.ts';
import { strayPodsIn } from '../plan/divided/plan-members.ts';
import { withStatusOnly } from '../status/write-status.ts';
import { storedSet, reportStatus, type DividedSync } from './multi-cluster-sync.ts';

/** Keeps the set in its home cluster until its copies are deleted. */
const FINALIZER = 'apps.ordinal.dev/clusters';

/** Returns whether the finalizers changed. */
export async function setFinalizer(
  { observation, engine }: DividedSync,
  isWanted: boolean,
): Promise<boolean> {
  const set = storedSet(observation);
  const { finalizers: before = [] } = set.metadata;
  if (before.includes(FINALIZER) === isWanted) return false;
  const finalizers = isWanted
    ? [...before, FINALIZER]
    : before.filter((finalizer) => finalizer !== FINALIZER);
  const metadata = { ...set.metadata, finalizers };
  await engine.client.resource(ordinalSets).update({ ...set, metadata });
  return true;
}

/**
 * A bad edit does not reach the copies, so that a copy can take over. The fields that a stalled set
 * obeys do reach them.
 */
function specWhileStalled(stalled: AnySet, copy: AnySet | undefined, division: ClusterAssignment) {
  const { clusters, template } = specOfCopies(stalled, division) ?? {};
  const accepted = { ...stallOf(stalled)?.record.spec, template } as AnySetSpec;
  const { replicas, ordinals, persistentVolumeClaimRetentionPolicy } = accepted;
  return {
    ...(copy?.spec ?? accepted),
    replicas,
    // The copy must store exactly this spec, so it needs the default of the CRD.
    ordinals: { start: 0, ...ordinals },
    persistentVolumeClaimRetentionPolicy,
    clusters,
  };
}

/** Updates the copies in all reachable clusters. Returns the errors by cluster. */
export async function syncSetCopies(
  sync: DividedSync,
  division: ClusterAssignment,
): Promise<Map<string, string>> {
  const { observation, memory } = sync;
  const troubles = new Map<string, string>();
  const others = division.clusters.filter(({ context }) => context !== observation.self);
  const keep = async (share: (typeof others)[number]) => {
    const { context } = share;
    if (!observation.seen.has(context)) return;
    try {
      const isDone =
        isClusterUnused(observation, division, share) &&
        membersIn(observation, context).length === 0;
      // Delete the copy with orphaning, to keep the objects that its members left in that cluster.
      if (isDone) await deleteCopy(sync, context, 'Orphan');
      else await writeCopy(sync, context, division);
    } catch (error) {
      if (!isConflict(error)) troubles.set(context, errorMessage(error));
    }
  };
  await Promise.all(others.map(keep));
  const knows = ({ context, fencedBy }: (typeof others)[number]) =>
    fencedBy !== undefined ||
    jsonEqual(observation.seen.get(context)?.set?.status?.division, division);
  if (others.every((share) => knows(share) || isClusterUnused(observation, division, share))) {
    memory.agreed = division;
  }
  return troubles;
}

async function writeCopy(
  { observation, memory }: DividedSync,
  context: string,
  division: ClusterAssignment,
) {
  const api = memory.clientOf(context).resource(ordinalSets);
  const own = storedSet(observation);
  let copy = observation.seen.get(context)?.set;
  const spec = stallOf(observation.set)
    ? specWhileStalled(observation.set, copy, division)
    : specOfCopies(own, division);
  if (!copy) {
    const { apiVersion, kind } = own;
    const empty = { apiVersion, kind, metadata: splitKey(keyOf(own)) };
    copy = await api.create(updatedCopy(empty, { ...own, spec }));
  } else if (!isDividedSet(copy)) {
    throw new Error(`it already has another OrdinalSet ${nameOf(own)}, without spec.clusters`);
  } else {
    const wanted = updatedCopy(copy, { ...own, spec });
    if (!jsonEqual(copy, wanted)) copy = await api.update(wanted);
    if (!jsonEqual(copy.spec, spec))
      throw new Error('it altered the spec; check whether it runs an older version of Ordinal');
  }
  if (jsonEqual(copy.status?.division, division)) return;
  const status = { replicas: 0, ...copy.status, cluster: context, division };
  await api.updateStatus(withStatusOnly(copy, status));
}

async function deleteCopy(
  { observation, memory }: DividedSync,
  context: string,
  propagationPolicy: string,
) {
  const copy = observation.seen.get(context)?.set;
  if (!copy || !isDividedSet(copy) || isTerminating(copy)) return;
  const api = memory.clientOf(context).resource(ordinalSets);
  const options = { propagationPolicy, preconditions: { uid: uidOf(copy) } };
  await api.delete(splitKey(keyOf(copy)), options).catch(ignoring(isNotFound));
}

/**
 * Deletes the copies of a terminating set, which stays until each is gone or its cluster is fenced.
 */
export async function deleteCopies(sync: DividedSync, division: ClusterAssignment): Promise<void> {
  const { observation } = sync;
  const { self, set, seen } = observation;
  const known = division.clusters
    .map(({ context }) => context)
    .filter((context) => context !== self);
  const left = known.filter((context) => {
    const copy = seen.get(context)?.set;
    return copy !== undefined && isDividedSet(copy);
  });
  const policy = left.length > 0 && (await leavesOrphans(sync)) ? 'Orphan' : 'Background';
  for (const context of left) await deleteCopy(sync, context, policy);
  const isAwaited = unfencedUnreachableClusters(observation, division).some((context) =>
    known.includes(context),
  );
  if (left.length > 0 || isAwaited) await reportStatus(sync, set.status);
  else await setFinalizer(sync, false);
}

/**
 * True if the set is being deleted with `--cascade=orphan`. The garbage collector removes the
 * `orphan` finalizer when it is done, so after that, the sign is that the set's revision has no
 * controller.
 */
async function leavesOrphans({ observation: { set }, engine }: DividedSync): Promise<boolean> {
  if (set.metadata.finalizers?.includes('orphan')) return true;
  const name = set.status?.updateRevision;
  if (name === undefined) return false;
  const api = engine.client.resource(controllerRevisions);
  const revision = await api.get({ ...splitKey(keyOf(set)), name }).catch(ignoring(isNotFound));
  return revision !== undefined && !controllerOf(revision);
}

/**
 * Deletes misplaced pods without their usual grace period, because a pod with the same ordinal may
 * be running in another cluster.
 */
export async function deleteStrayPods(
  { observation, memory }: DividedSync,
  division: ClusterAssignment,
  context: string,
) {
  const api = memory.clientOf(context).resource(pods);
  for (const pod of strayPodsIn(observation, division, context)) {
    if ((pod.metadata.deletionGracePeriodSeconds ?? Infinity) <= 1) continue;
    const options = { gracePeriodSeconds: 1, preconditions: { uid: uidOf(pod) } };
    await api.delete(splitKey(keyOf(pod)), options).catch(ignoring(isNotFound));
  }
}
