// After a multi-cluster set is restored in its home cluster, its members in other clusters wait
// until their data is restored too. Otherwise they would start on empty volumes.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { AWAITS_RESTORE, type ClusterAssignment } from '../../../../core/api/ordinal/any-set.ts';
import { clusterByOrdinal } from '../../../../core/api/ordinal/cluster-assignment.ts';
import { claimNames, ordinalsOf } from '../../../../core/api/ordinal/members.ts';
import { parseRanges, rangeContaining } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import type { ClusterObservation } from './observation.ts';

export const awaitsRestore = ({ set }: ClusterObservation) =>
  set.metadata.annotations?.[AWAITS_RESTORE] !== undefined;

/** The ordinals in other clusters whose PVCs are missing, or are still being filled by a Job. */
export function awaitedOrdinals(
  observation: ClusterObservation,
  division: ClusterAssignment,
): number[] {
  if (!awaitsRestore(observation)) return [];
  const { set, self, seen } = observation;
  const holders = clusterByOrdinal(division);
  const offline = parseRanges(set.spec?.ordinals?.offline);
  const isComplete = ({ metadata }: PersistentVolumeClaim) =>
    !metadata.deletionTimestamp && !metadata.ownerReferences?.some(({ kind }) => kind === 'Job');
  return ordinalsOf(set).filter((ordinal) => {
    const holder = holders.get(ordinal);
    if (holder === self || rangeContaining(offline, ordinal)) return false;
    const present = (seen.get(holder ?? '')?.claims ?? []).filter(isComplete).map(nameOf);
    return !claimNames(set, ordinal).every((name) => present.includes(name));
  });
}

/** Reports the awaited members in the status of one cluster. */
export function awaitedMembersInCluster(
  observation: ClusterObservation,
  division: ClusterAssignment | undefined,
  context: string,
) {
  if (!division) return undefined;
  const holders = clusterByOrdinal(division);
  const ordinals = awaitedOrdinals(observation, division).filter(
    (ordinal) => holders.get(ordinal) === context,
  );
  if (ordinals.length === 0) return undefined;
  const names = ordinals.map((ordinal) => `${nameOf(observation.set)}-${ordinal}`).join(', ');
  return `the PVCs of ${names} must be restored there; to start with empty ones, remove the annotation ${AWAITS_RESTORE}`;
}
