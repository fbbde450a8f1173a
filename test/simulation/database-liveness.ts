// Whether a database is as its users have asked for, or its set says why not.
import type { Pod } from '../../src/core/api/generated/types.ts';
import { findCondition } from '../../src/core/api/meta/conditions.ts';
import { controllerOf, isTerminating, nameOf, uidOf } from '../../src/core/api/meta/object.ts';
import { type AnySet, ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { isSurgeMember } from '../../src/core/api/ordinal/pod-identity.ts';
import { persistentVolumeClaims, pods } from '../../src/core/api/resources.ts';
import type { Cluster } from './cluster.ts';
import { isReady, ordinalOf } from './plan-rules.ts';
import { runningOrdinals } from './random-database.ts';

/** What is not as it should be; empty when all is well. */
export function unfinishedDatabase(cluster: Cluster): string[] {
  const { history, database } = cluster;
  const [set] = history.objects(ordinalSets).values();
  if (!set || !database) return ['there is no set'];
  const owned = [...history.objects(pods).values()].filter(
    (pod) => controllerOf(pod)?.uid === uidOf(set),
  );
  const wanted = runningOrdinals(set);
  const ready = owned.filter((pod) => isReady(pod) && !isTerminating(pod));
  const isDamaged = (ordinal: number) => database.damaged.has(volumeOf(cluster, set, ordinal));
  // Who comes for an update may get the volume that a broken member has left.
  const isHeldByExtra = owned.some(
    (pod) => isSurgeMember(pod) && isDamaged(ordinalOf(nameOf(pod))),
  );
  const damaged = wanted.filter(isDamaged);
  // In an ordered set a broken member holds up those above it (SS-303, OS-302).
  const isOrdered = set.spec?.podManagementPolicy !== 'Parallel';
  const heldFrom = isOrdered && damaged.length > 0 ? Math.min(...damaged) : Infinity;
  const missing = wanted.filter(
    (ordinal) =>
      ordinal < heldFrom &&
      !damaged.includes(ordinal) &&
      !ready.some((pod) => ordinalOf(nameOf(pod)) === ordinal),
  );
  const tooMany = owned.filter((pod) => !wanted.includes(ordinalOf(nameOf(pod))));
  const works = wanted.filter((one) => ready.some((pod) => ordinalOf(nameOf(pod)) === one)).length;
  const found = [
    ...missing.map((ordinal) => `member ${ordinal} is not ready`),
    ...(isHeldByExtra ? [] : leftBehind(set, tooMany, { wanted, damaged, works })),
    ...(heldFrom === Infinity && wanted.length > damaged.length && !database.hasLeader
      ? ['nobody leads']
      : []),
    ...(damaged.length === 0 && !isHeldByExtra ? wrongProgress(set, tooMany) : []),
  ];
  return found;
}

function volumeOf({ history }: Cluster, set: AnySet, ordinal: number): string {
  const key = `${set.metadata.namespace}/data-${nameOf(set)}-${ordinal}`;
  return history.objects(persistentVolumeClaims).get(key)?.spec?.volumeName ?? '';
}

/** A broken member may hold up others that go, but not where the quorum alone decides. */
function leftBehind(
  { spec }: AnySet,
  tooMany: readonly Pod[],
  { wanted, damaged, works }: { wanted: readonly number[]; damaged: number[]; works: number },
): string[] {
  const { replicas = 1, minAvailable } = spec ?? {};
  const isBroken = damaged.length > 0 && (minAvailable !== 'Majority' || works <= replicas / 2);
  // Then somebody asked for what can't be: the set waits, and says so (OS-311, OS-321).
  const isTooMuch = typeof minAvailable === 'number' && minAvailable > works;
  const isHeldUp = isBroken || isTooMuch || wanted.length === 0;
  // Who came for an update stays until it is over, which a broken member keeps it from.
  const isSurging =
    damaged.length > 0 && spec?.updateStrategy?.rollingUpdate?.maxSurge !== undefined;
  return isHeldUp || isSurging ? [] : tooMany.map((pod) => `${nameOf(pod)} should not be there`);
}

/** An update has come to its end, or is held for a reason that is reported. */
function wrongProgress({ status, metadata }: AnySet, tooMany: readonly Pod[]): string[] {
  const progress = findCondition(status?.conditions, 'Progressing');
  const isSeen = status?.observedGeneration === metadata.generation;
  // Whether these pods may stay is judged by leftBehind. The set is not `Complete` beside them.
  const atRest = tooMany.length > 0 ? 'ScalingDown' : 'Complete';
  const isToldOf = [atRest, 'Held', 'UpdateUndone'].includes(progress?.reason ?? '');
  return isSeen && isToldOf ? [] : [`the update is ${progress?.reason}: ${progress?.message}`];
}
