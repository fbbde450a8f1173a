// An edit is first tried on one member. This file says what the updated members have shown so far,
// which down-members.ts needs to decide about the others (OS-302).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { quorumSize } from '../../../../core/api/meta/share.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import {
  isFlapping,
  isSteadilyReady,
  runningSteadilyFromMs,
  strandedFromMs,
} from '../../../../core/workload/plan/pod-health.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { needsMigration } from '../claims.ts';
import type { Member } from '../member.ts';
import type { Snapshot } from '../snapshot.ts';
import { historyOf, lastRevisionOf } from './history.ts';
import { hasLostVolume } from './pending-pods.ts';
import { verificationOf } from './verify.ts';

export interface Trial {
  readonly snapshot: Snapshot;
  readonly members: readonly Member[];
  /**
   * - `untried`: no member has the update revision.
   * - `works`: all updated members are available and verified.
   * - `runs`: the others of them keep running, and may be unready only for lack of a quorum.
   * - `stranded`: the only other one has no working node, so it shows nothing.
   * - `doubtful`: one is starting, crashes, or has failed its verification.
   */
  readonly result: 'untried' | 'works' | 'runs' | 'stranded' | 'doubtful';
  readonly updated: readonly Member[];
  /** The updated members that have yet to show that the revision works. */
  readonly unproven: readonly Member[];
  /** The pods of the unproven members, without one that is stranded. */
  readonly unprovenPods: readonly Pod[];
  /** Updated pods that are not ready and are being scaled away. They may still be voters. */
  readonly departing: readonly Pod[];
  readonly readyCount: number;
}

export function trialOf(snapshot: Snapshot, members: readonly Member[]): Trial {
  const { nowMs } = snapshot;
  const updated = members.filter((member) => isUpdated(snapshot, member));
  const { pending } = verificationOf(snapshot, members);
  const unproven = updated.filter(
    (member) =>
      pending.has(member) || member.unavailable || (member.pod && isFlapping(member.pod, nowMs)),
  );
  const stranded = unproven.find(({ pod }) => pod && strandedFromMs(pod, nowMs) <= nowMs);
  const others = unproven.filter((member) => member !== stranded);
  const keepsRunning = ({ pod, isDeleting }: Member) =>
    pod && !isDeleting && !isRunningReady(pod) && runningSteadilyFromMs(pod) <= nowMs;
  const resultOf = (): Trial['result'] => {
    if (updated.length === 0) return 'untried';
    if (unproven.length === 0) return 'works';
    if (others.length === 0) return 'stranded';
    return others.every(keepsRunning) ? 'runs' : 'doubtful';
  };
  return {
    snapshot,
    members,
    result: resultOf(),
    updated,
    unproven,
    unprovenPods: others.flatMap(({ pod }) => pod ?? []),
    departing: departingPods(snapshot),
    // A pod that is being deleted may still be reported as ready.
    readyCount: members.filter(({ pod, isDeleting }) => pod && !isDeleting && isRunningReady(pod))
      .length,
  };
}

function departingPods(snapshot: Snapshot): Pod[] {
  const { set, pods, revisions } = snapshot;
  const { indexOf } = desiredOrdinals(set);
  return pods.filter(
    (pod) =>
      !isRunningReady(pod) &&
      revisionOf(pod) === nameOf(revisions.update) &&
      indexOf(ordinalOf(pod)) < 0 &&
      !hasLostVolume(snapshot, pod),
  );
}

/** `minAvailable`, or else a majority. `leaving` counts the removed members that still vote. */
export function quorumSizeOf({ set }: Pick<Snapshot, 'set'>, leaving = 0): number {
  const { minAvailable = 'Majority', replicas = 1 } = set.spec ?? {};
  return quorumSize(minAvailable, replicas + leaving);
}

export function lacksQuorum(snapshot: Snapshot, members: readonly Member[]): boolean {
  const ready = members.filter(({ pod }) => pod && isSteadilyReady(pod, snapshot.nowMs));
  return ready.length < Math.max(quorumSizeOf(snapshot), 1);
}

/**
 * True if this rollout has given the member the update revision. After a rollback, members that had
 * that revision all along do not count, because their health does not show that it works for the
 * others.
 */
function isUpdated(snapshot: Snapshot, member: Member): boolean {
  const { current, update } = snapshot.revisions;
  const isRecorded = historyOf(snapshot).updated.has(member.ordinal);
  if (hasUpdatedPod(snapshot, member)) return isRecorded || nameOf(current) !== nameOf(update);
  return isRecorded && (!member.pod || member.isDeleting);
}

/**
 * True if the member's pod has the update revision. A pending storage migration is ignored here,
 * because data is copied only once the member works again.
 */
function hasUpdatedPod(snapshot: Snapshot, { pod, ordinal, revisionName }: Member): boolean {
  if (!pod) return false;
  const revision = needsMigration(snapshot, ordinal) ? revisionOf(pod) : revisionName;
  return revision === nameOf(snapshot.revisions.update);
}

export function isDownAndOutdated(snapshot: Snapshot, member: Member): boolean {
  const { pod, ordinal, isDeleting } = member;
  if (!pod)
    return lastRevisionOf(snapshot, ordinal)?.metadata.name !== nameOf(snapshot.revisions.update);
  return !isDeleting && !isRunningReady(pod) && !hasUpdatedPod(snapshot, member);
}
