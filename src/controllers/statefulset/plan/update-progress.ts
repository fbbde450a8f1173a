// How the update of an OrdinalSet comes on, as its status tells (OS-303 … OS-306).
import { findCondition, setCondition } from '../../../api/meta/conditions.ts';
import { formatSelector } from '../../../api/meta/labels.ts';
import type { AnySet, AnySetCondition, AnySetStatus } from '../../../api/ordinal/any-set.ts';
import { formatTime, parseTime } from '../../../base/time.ts';
import { parsedSelector } from '../../../workload/plan/selector.ts';
import { joinedMembers } from './joined.ts';
import { sharedNameOf, type Slot } from './member.ts';
import { neededByAll } from './quorum.ts';
import { SYNC_FAILED } from './readiness.ts';
import { isResizable } from './resize.ts';
import { setAhead } from './rollout-group.ts';
import { isReached } from './rollout-reach.ts';
import type { Snapshot } from './snapshot.ts';

/** As that of a Deployment. */
const DEADLINE_SECONDS = 600;

export interface UpdateProgress {
  readonly status: AnySetStatus;
  /** When the deadline is over; absent: none runs. */
  readonly dueAtMs?: number;
}

type Told = Pick<AnySetCondition, 'status' | 'reason' | 'message' | 'lastUpdateTime'>;

/** The status with what only an OrdinalSet tells. */
export function tellProgress(
  snapshot: Snapshot,
  slots: readonly Slot[],
  {
    counted,
    isGrowing,
    held,
  }: { counted: AnySetStatus; isGrowing: boolean; held: string | undefined },
): UpdateProgress {
  const { set, revisions, nowMs } = snapshot;
  const selector = parsedSelector(set.spec?.selector);
  const update = sharedNameOf(revisions.update);
  const isDone = (slot: Slot) => slot.revisionName === update && !slot.unavailable;
  const members = joinedMembers(set, snapshot.pods);
  const told: AnySetStatus = {
    ...counted,
    updatedAvailableReplicas: slots.filter(isDone).length,
    ...(selector ? { selector: formatSelector(selector) } : {}),
    ...(members ? { members } : {}),
    ...(revisions.failed === undefined ? {} : { failedRevision: revisions.failed }),
  };
  const withCondition = (progress: Told): AnySetStatus => ({
    ...told,
    conditions: [
      ...setCondition<AnySetCondition>(
        set.status?.conditions,
        { type: 'Progressing', ...progress },
        formatTime(nowMs),
      ),
    ],
  });
  if (revisions.failed !== undefined) {
    const message = `the update to ${revisions.failed} made no progress and was undone`;
    return { status: withCondition({ status: 'False', reason: 'UpdateUndone', message }) };
  }
  if (held !== undefined) {
    return { status: withCondition({ status: 'True', reason: 'Held', message: held }) };
  }
  const isUpdated =
    counted.currentRevision === counted.updateRevision &&
    slots.every(({ revisionName }) => revisionName === update);
  if (isUpdated && ((slots.every(isDone) && !isGrowing) || wasComplete(set))) {
    return { status: withCondition({ status: 'True', reason: 'Complete' }) };
  }
  const left = slots.filter((slot) => (isUpdated || isReached(set, slot.ordinal)) && !isDone(slot));
  if (left.length === 0 && !isGrowing)
    return { status: withCondition({ status: 'True', reason: 'Held' }) };
  const needed = neededByAll(set);
  if (
    needed !== undefined &&
    left.length > 0 &&
    left.every((slot) => isHeldByQuorum(snapshot, slot))
  ) {
    return { status: withCondition({ status: 'True', reason: 'Held', message: needed }) };
  }
  const ahead = setAhead(snapshot);
  if (ahead && !slots.some(({ unavailable }) => unavailable)) {
    const message = `${ahead.object} of the rollout group comes first`;
    return { status: withCondition({ status: 'True', reason: 'Waiting', message }) };
  }
  return followDeadline(snapshot, told, withCondition);
}

/** It works, and an update would have to take it down. */
function isHeldByQuorum(snapshot: Snapshot, { pod, ordinal, unavailable }: Slot): boolean {
  return pod !== undefined && !unavailable && !isResizable(snapshot, pod, ordinal);
}

/** A member that is lost later is not an update. */
function wasComplete({ metadata, status }: AnySet): boolean {
  const before = findCondition(status?.conditions, 'Progressing');
  return before?.reason === 'Complete' && status?.observedGeneration === metadata.generation;
}

function followDeadline(
  { set, nowMs }: Snapshot,
  told: AnySetStatus,
  withCondition: (progress: Told) => AnySetStatus,
): UpdateProgress {
  const seconds = set.spec?.progressDeadlineSeconds ?? DEADLINE_SECONDS;
  const before = findCondition(set.status?.conditions, 'Progressing');
  const sinceMs = hasAdvanced(set.status, told) ? nowMs : parseTime(before?.lastUpdateTime);
  const dueAtMs = (sinceMs ?? nowMs) + seconds * 1000;
  const lastUpdateTime = formatTime(sinceMs ?? nowMs);
  if (nowMs < dueAtMs) {
    return {
      status: withCondition({ status: 'True', reason: 'Updating', lastUpdateTime }),
      dueAtMs,
    };
  }
  const message = `the update to ${told.updateRevision} has come no further for ${seconds} s`;
  const failed = { status: 'False', reason: 'ProgressDeadlineExceeded', message, lastUpdateTime };
  const status = withCondition(failed);
  const hasEarlier = told.currentRevision !== told.updateRevision;
  const isUndone = hasEarlier && set.spec?.updateStrategy?.rollingUpdate?.onFailure === 'Undo';
  return { status: isUndone ? { ...status, failedRevision: told.updateRevision } : status };
}

/** True when more members are updated than before, or an update has just begun. */
function hasAdvanced(before: AnySetStatus | undefined, now: AnySetStatus): boolean {
  const reason = findCondition(before?.conditions, 'Progressing')?.reason;
  if (reason !== 'Updating' && reason !== 'ProgressDeadlineExceeded') return true;
  if (before?.updateRevision !== now.updateRevision) return true;
  const more = (field: 'updatedReplicas' | 'updatedAvailableReplicas') =>
    (now[field] ?? 0) > (before?.[field] ?? 0);
  return more('updatedReplicas') || more('updatedAvailableReplicas');
}

/** The revision that the set has gone back from, until somebody asks for another one (OS-305). */
export function failedRevision(
  { spec, status }: AnySet,
  updateRevision: string,
): string | undefined {
  const isUndone = spec?.updateStrategy?.rollingUpdate?.onFailure === 'Undo';
  return isUndone && status?.failedRevision === updateRevision ? updateRevision : undefined;
}

/** The condition that is the first to say why the set can't go on. */
export function newFailure(set: AnySet, status: AnySetStatus): AnySetCondition | undefined {
  const failedSync = findCondition(status.conditions, SYNC_FAILED);
  if (failedSync && !findCondition(set.status?.conditions, SYNC_FAILED)) return failedSync;
  if (set.kind !== 'OrdinalSet') return undefined;
  const now = findCondition(status.conditions, 'Progressing');
  const before = findCondition(set.status?.conditions, 'Progressing');
  return now?.status === 'False' && now.reason !== before?.reason ? now : undefined;
}
