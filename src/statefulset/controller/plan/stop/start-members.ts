// Brings back the members that ran before a stop (OS-210). They are created together, also in an
// ordered set, because they may be ready only with a quorum.
import type { ControllerRevision, Pod } from '../../../../core/api/generated/types.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import {
  progressDeadlineSeconds,
  type AnySetStatus,
} from '../../../../core/api/ordinal/any-set.ts';
import { claimNames, ordinalState, podNameOf } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { formatTime, isFutureTime, parseTime } from '../../../../core/base/pure/time.ts';
import {
  cannotRun,
  failsToStart,
  isOnlyPending,
  waitsForNode,
} from '../../../../core/workload/plan/pod-health.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { claimChanges, claimsOfOrdinal } from '../claim-changes.ts';
import { withGuard } from '../fencing/fence.ts';
import { noLeaderDueMs } from '../leader/no-leader.ts';
import { claimReleaseTaskOf } from '../leader/removed-members.ts';
import { hasWorkingLeader } from '../leader/take-over.ts';
import { joinCall } from '../membership/join.ts';
import { withLeavingMark } from '../membership/leave.ts';
import { terminationLeftMs } from '../membership/removal-order.ts';
import { buildMemberPod } from '../new-pod.ts';
import { withHeldBackMark } from '../rollout/held-back.ts';
import { editMayHelp, hasLostVolume } from '../rollout/pending-pods.ts';
import type { MemberTask, PlanContribution, PlanStage, Snapshot } from '../snapshot.ts';
import { isToBeReplaced } from '../volumes/replacement.ts';
import { podWait } from '../waits/waits.ts';
import { podsByOrdinal, type EarlierMembers, type StopRecord } from './stop-record.ts';

/** A pod that cannot be created within this time may need one of the changes that wait. */
const CREATION_MS = 30_000;

/** Several limits end without an event, and a start is short. */
const POLL_MS = 5000;

interface Start extends PlanContribution {
  /** Undefined once the start is over. */
  readonly stop: StopRecord | undefined;
}

export function planStart(
  snapshot: Snapshot,
  members: EarlierMembers,
  { copies, counted }: { copies: PlanStage; counted: AnySetStatus },
): Start {
  const { pods, nowMs } = snapshot;
  const { earlier, revisions, records } = members;
  const missing = [...revisions].filter(
    ([ordinal]) => !podsByOrdinal(pods).has(ordinal) && hasItsVolumes(earlier, ordinal),
  );
  const tasks = missing
    .filter(([ordinal]) => !copies.tasks.some((task) => task.ordinal === ordinal))
    .map(([ordinal, revision]) => creation({ snapshot, earlier }, ordinal, revision));

  const isStopping = pods.some((pod) => terminationLeftMs(snapshot, pod) > 0);
  const startTime = isStopping ? undefined : startTimeOf(snapshot);
  const forMs = nowMs - (parseTime(startTime) ?? nowMs);
  const isAwaited =
    isStopping ||
    (missing.length + copies.tasks.length > 0 && forMs < CREATION_MS) ||
    mayBecomeReady(snapshot, members, forMs) ||
    (snapshot.lostLeader !== undefined && nowMs < (noLeaderDueMs(counted) ?? 0));
  const releases = isAwaited ? [] : releasesOfLeft(snapshot, records.stop);
  return {
    stages: [
      { step: 'replicas', order: 'slow-start', tasks },
      { step: 'condemned-claims', order: 'serial', tasks: releases },
    ],
    waits: pods.flatMap((pod) => podWait(snapshot, pod) ?? []),
    stop: isAwaited || releases.length > 0 ? { ...records.stop, startTime } : undefined,
    dueAtMs: isAwaited ? nowMs + POLL_MS : nowMs,
  };
}

function startTimeOf({ set, nowMs }: Snapshot): string | undefined {
  const stored = set.status?.stop?.startTime;
  const storedMs = parseTime(stored);
  return storedMs === undefined || isFutureTime(storedMs, nowMs) ? formatTime(nowMs) : stored;
}

/** A member without its data cannot come back. It is created after the start, like a new one. */
function hasItsVolumes(snapshot: Snapshot, ordinal: number): boolean {
  const claims = claimsOfOrdinal(snapshot, ordinal);
  const isDeleted = ({ metadata }: (typeof claims)[number]) =>
    metadata.deletionTimestamp !== undefined ||
    metadata.ownerReferences?.some(
      ({ kind, name }) => kind === 'Pod' && name === podNameOf(snapshot.set, ordinal),
    );
  if (claims.some(isDeleted)) return false;
  if (claims.length === claimNames(snapshot.set, ordinal).length) return true;
  // A member may lack the PVC of a claim template that was being added.
  return claims.length > 0 && !claims.some(isToBeReplaced);
}

function creation(
  { snapshot, earlier }: Record<'snapshot' | 'earlier', Snapshot>,
  ordinal: number,
  revision: ControllerRevision,
): MemberTask {
  const built = withHeldBackMark(
    snapshot,
    buildMemberPod(earlier.set, ordinal, revision),
    revision,
  );
  const pod = withGuard(earlier, withLeavingMark(earlier, built));
  const claims = claimChanges(earlier, ordinal, undefined);
  return { ordinal, actions: [{ type: 'create-pod', pod, claims }] };
}

/**
 * A set that was healthy gets its progress deadline to recover, also from a lack of nodes. Any
 * other may need one of the changes that wait, so its start ends as soon as each pod is ready or
 * broken. The same holds once a pod shows that waiting will not help it.
 */
function mayBecomeReady(
  snapshot: Snapshot,
  { earlier, records }: EarlierMembers,
  forMs: number,
): boolean {
  const { set, pods, nowMs } = snapshot;
  const { wereReady } = records.stop;
  // A member may have been taken offline because it must not run on its volume.
  const isStarting = (pod: Pod) =>
    !isTerminating(pod) &&
    !isRunningReady(pod) &&
    !joinCall(earlier, pod) &&
    ordinalState(set, ordinalOf(pod)) !== 'offline';
  const starting = pods.filter(isStarting);
  const needsHelp = (pod: Pod) =>
    isOnlyPending(pod)
      ? hasLostVolume(snapshot, pod) || editMayHelp(snapshot, pod)
      : cannotRun(pod);
  // With OnDelete, the user decides when a pod gets the edit, which a start would prevent.
  const awaitsUser =
    set.spec?.updateStrategy?.type === 'OnDelete' &&
    starting.some((pod) => revisionOf(pod) !== nameOf(snapshot.revisions.update));
  if (wereReady && !awaitsUser && forMs < secondsToMs(progressDeadlineSeconds(set))) {
    if (!starting.some(needsHelp)) return starting.length > 0;
    if (starting.some((pod) => waitsForNode(pod) && !needsHelp(pod))) return true;
  }
  return starting.some((pod) => !failsToStart(pod, nowMs));
}

/** Finishes the scale-down of the members that had left. Without a leader, their PVCs stay. */
function releasesOfLeft(snapshot: Snapshot, { left = [] }: StopRecord): MemberTask[] {
  if (snapshot.leader && !hasWorkingLeader(snapshot)) return [];
  return left.flatMap(
    (member) => claimReleaseTaskOf(snapshot, { ...member, deleteClaims: true, left: true }) ?? [],
  );
}
