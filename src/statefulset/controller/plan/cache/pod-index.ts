// The pods of a set, sorted by ordinal and counted. In a large set nearly all are unchanged since
// the previous plan, so the previous index is reused and updated with the changed pods.
import type { Pod } from '../../../../core/api/generated/types.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import {
  changesBetween,
  ListMemory,
  type ListChanges,
} from '../../../../core/base/pure/list-memory.ts';
import { isAvailableSince } from '../../../../core/workload/plan/pod-state.ts';
import { memberFromPod, effectiveRevisionOf, type Member } from '../member.ts';
import type { Snapshot } from '../snapshot.ts';
import { podSummaryOf, specKeyOf, type PodSummary } from './pod-facts.ts';

/** Counts of the pods that have a phase. */
export interface PodCounts {
  replicas: number;
  ready: number;
  available: number;
  /** The pods that are not terminating, by revision. */
  readonly ofRevision: Map<string, number>;
}

/**
 * The pods of a set by ordinal. The arrays have one position for each desired ordinal. Only
 * idle-members.ts modifies an existing index.
 */
export interface PodIndex {
  readonly counts: PodCounts;
  /** Undefined where the pod is missing. */
  readonly members: (Member | undefined)[];
  /** The revision of each pod that is not terminating. */
  readonly revisions: (string | undefined)[];
  /** For each member, the `claimsState` at which it was last found to need no action. */
  readonly idleWith: (string | undefined)[];
  readonly condemned: Set<PodSummary>;
  readonly awaitingMinReady: Set<PodSummary>;
  /** Two pods have the same ordinal, such as web-1 and web-01. */
  hasDuplicateOrdinal: boolean;
}

interface Known {
  readonly nowMs: number;
  readonly index: PodIndex;
}

const indexes = new ListMemory<Pod, Known>();

export function podIndexOf(snapshot: Snapshot): PodIndex {
  const { set, pods, nowMs } = snapshot;
  // Rebuild the index while volumes migrate or need a pod restart to grow, because a member's
  // revision then also depends on its PVCs.
  if (set.spec?.volumeMigration || snapshot.heldGrowth?.length) return newIndex(snapshot);
  const key = keyOf(set);
  const known = indexes.recall(pods, key);
  const before = known && known.value.nowMs <= nowMs ? known : undefined;
  const { left, entered } = changesBetween(before?.items ?? [], pods);
  const followed = before && updatedIndex(snapshot, before.value, { left, entered });
  const index = followed && !followed.hasDuplicateOrdinal ? followed : newIndex(snapshot);
  const value = { nowMs, index };
  if (!index.hasDuplicateOrdinal) indexes.keep({ key, items: pods, value }, entered);
  return index;
}

/**
 * The cache key of a set's index. The generation is not enough, because the planner also derives
 * sets with extra members from the same generation.
 */
function keyOf(set: AnySet): string {
  const { replicas, ordinals, minReadySeconds } = set.spec ?? {};
  return `${specKeyOf(set)} ${replicas} ${minReadySeconds} ${ordinals ? JSON.stringify(ordinals) : ''}`;
}

function newIndex(snapshot: Snapshot): PodIndex {
  const { count } = desiredOrdinals(snapshot.set);
  const index: PodIndex = {
    counts: { replicas: 0, ready: 0, available: 0, ofRevision: new Map() },
    members: Array.from({ length: count }),
    revisions: Array.from({ length: count }),
    idleWith: Array.from({ length: count }),
    condemned: new Set(),
    awaitingMinReady: new Set(),
    hasDuplicateOrdinal: false,
  };
  addPods(index, snapshot.pods.map(podSummaryOf), snapshot);
  return index;
}

/** A copy of the previous index, with the changes applied. */
function updatedIndex(
  snapshot: Snapshot,
  { nowMs, index: before }: Known,
  { left, entered }: ListChanges<Pod>,
): PodIndex {
  const gone = left.map(podSummaryOf);
  const availability = availabilityIn(snapshot);
  const nowAvailable = [...before.awaitingMinReady].filter(
    (facts) => isAvailableSince(facts, availability) && !gone.includes(facts),
  );
  if (gone.length + entered.length + nowAvailable.length === 0) return before;
  const index: PodIndex = {
    counts: { ...before.counts, ofRevision: new Map(before.counts.ofRevision) },
    members: [...before.members],
    revisions: [...before.revisions],
    idleWith: [...before.idleWith],
    condemned: new Set(before.condemned),
    awaitingMinReady: new Set(before.awaitingMinReady),
    hasDuplicateOrdinal: false,
  };
  removePods(index, [...gone, ...nowAvailable], { ...snapshot, nowMs });
  addPods(index, [...entered.map(podSummaryOf), ...nowAvailable], snapshot);
  return index;
}

function addPods(index: PodIndex, pods: readonly PodSummary[], snapshot: Snapshot): void {
  const { indexOf } = desiredOrdinals(snapshot.set);
  const specKey = specKeyOf(snapshot.set);
  const availability = availabilityIn(snapshot);
  for (const facts of pods) {
    const isAvailable = isAvailableSince(facts, availability);
    const revision = effectiveRevisionOf(snapshot, facts, specKey);
    count(index.counts, facts, { revision, isAvailable, change: 1 });
    if (facts.isReady && !isAvailable) index.awaitingMinReady.add(facts);
    const position = indexOf(facts.ordinal);
    if (position < 0) {
      if (facts.ordinal >= 0) index.condemned.add(facts);
      continue;
    }
    if (index.members[position]) index.hasDuplicateOrdinal = true;
    const member = memberFromPod(snapshot, facts, { specKey, isAvailable, revision });
    index.members[position] = member;
    index.revisions[position] = member.isDeleting ? undefined : revision;
    index.idleWith[position] = undefined;
  }
}

/**
 * Removes pods from the index. `snapshot` must have the time of the previous index, because the
 * pods were counted at that time.
 */
function removePods(index: PodIndex, pods: readonly PodSummary[], snapshot: Snapshot): void {
  const { indexOf } = desiredOrdinals(snapshot.set);
  const specKey = specKeyOf(snapshot.set);
  const availability = availabilityIn(snapshot);
  for (const facts of pods) {
    const isAvailable = isAvailableSince(facts, availability);
    const revision = effectiveRevisionOf(snapshot, facts, specKey);
    count(index.counts, facts, { revision, isAvailable, change: -1 });
    index.awaitingMinReady.delete(facts);
    index.condemned.delete(facts);
    const position = indexOf(facts.ordinal);
    if (position < 0) continue;
    index.members[position] = undefined;
    index.revisions[position] = undefined;
    index.idleWith[position] = undefined;
  }
}

function availabilityIn({ set, nowMs }: Snapshot) {
  return { minReadySeconds: set.spec?.minReadySeconds ?? 0, nowMs };
}

/** SS-541 … SS-548: counts the pods' current state, regardless of planned actions. */
function count(
  counts: PodCounts,
  facts: PodSummary,
  { revision, isAvailable, change }: { revision: string; isAvailable: boolean; change: 1 | -1 },
): void {
  if (!facts.isCreated) return;
  counts.replicas += change;
  if (facts.isRunningReady) {
    counts.ready += change;
    if (isAvailable) counts.available += change;
  }
  if (facts.isTerminating) return;
  counts.ofRevision.set(revision, (counts.ofRevision.get(revision) ?? 0) + change);
}
