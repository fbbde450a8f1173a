// Sorts the pods of a set into members and condemned pods, and finds the members without a pod.
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { desiredOrdinals, podNameOf } from '../../../core/api/ordinal/members.ts';
import { revisionForNewPod } from '../../../core/api/ordinal/update-reach.ts';
import { isAvailableSince } from '../../../core/workload/plan/pod-state.ts';
import { idleMembers, type IdleMembers } from './cache/idle-members.ts';
import { internedNameOf, type PodSummary } from './cache/pod-facts.ts';
import { podIndexOf, type PodIndex } from './cache/pod-index.ts';
import type { Member } from './member.ts';
import { leaderLast } from './membership/removal-order.ts';
import { decideDownMembers, type DownMembers } from './rollout/down-members.ts';
import type { Snapshot } from './snapshot.ts';

export interface FoundMembers extends Pick<PodIndex, 'revisions' | 'counts'> {
  readonly idle: IdleMembers;
  /**
   * During the rollout of an OrdinalSet, says which of the members that are down get the update
   * revision.
   */
  readonly downMembers: DownMembers | undefined;
  /** Ascending ordinals; one entry for each desired replica. */
  readonly members: readonly Member[];
  /** Descending ordinals (SS-329), a leader last (OS-321). */
  readonly condemned: readonly Pod[];
  /** SS-331: the lowest unavailable member, or else the lowest unavailable condemned pod. */
  readonly firstUnavailable: string | undefined;
  /** The unavailable members, by ascending ordinal. */
  readonly unavailable: readonly Member[];
}

export function findMembers(snapshot: Snapshot): FoundMembers {
  const { set, nowMs } = snapshot;
  const indexed = podIndexOf(snapshot);
  const { ordinalAt } = desiredOrdinals(set);
  const members = [...indexed.members];
  const unavailable: Member[] = [];
  for (let index = 0; index < members.length; index++) {
    const member = (members[index] ??= missingMember(snapshot, ordinalAt(index)));
    if (member.unavailable) unavailable.push(member);
  }
  const condemned = [...indexed.condemned].toSorted(byOrdinalDescending);
  const availability = { minReadySeconds: set.spec?.minReadySeconds ?? 0, nowMs };
  const isUnavailable = (facts: PodSummary) =>
    facts.isTerminating || !isAvailableSince(facts, availability);
  const unavailableCondemned = condemned.findLast(isUnavailable);
  const firstUnavailable =
    unavailable[0]?.podName ?? (unavailableCondemned && nameOf(unavailableCondemned.pod));
  return {
    members: members as Member[],
    revisions: indexed.revisions,
    counts: indexed.counts,
    idle: idleMembers(snapshot, indexed),
    condemned: leaderLast(
      set,
      condemned.map(({ pod }) => pod),
    ),
    firstUnavailable,
    unavailable,
    downMembers: decideDownMembers(snapshot, members as Member[]),
  };
}

function byOrdinalDescending(a: PodSummary, b: PodSummary): number {
  return b.ordinal - a.ordinal || (nameOf(a.pod) < nameOf(b.pod) ? -1 : 1);
}

function missingMember({ set, revisions }: Snapshot, ordinal: number): Member {
  return {
    ordinal,
    podName: podNameOf(set, ordinal),
    pod: undefined,
    revisionName: internedNameOf(revisionForNewPod(set, ordinal, revisions)),
    unavailable: true,
    isDeleting: false,
    isSettled: false,
  };
}

/** Binary search for the first member with this ordinal or a higher one. */
export function firstIndexFromOrdinal(members: readonly Member[], ordinal: number): number {
  let from = 0;
  let to = members.length;
  while (from < to) {
    const middle = (from + to) >> 1;
    if ((members[middle] as Member).ordinal < ordinal) from = middle + 1;
    else to = middle;
  }
  return from;
}
