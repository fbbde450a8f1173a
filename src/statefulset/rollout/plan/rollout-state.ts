// Whether the rollout of a set has finished, has failed, or is still running.
import { findCondition } from '../../../core/api/meta/conditions.ts';
import {
  isStoppedOrStarting,
  type AnySet,
  type AnySetStatus,
} from '../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../core/api/ordinal/members.ts';
import { hasUpdatedAllInReach } from '../../../core/api/ordinal/update-reach.ts';
import { isPaused, partitionOf } from './rollout-changes.ts';

export interface RolloutState {
  readonly phase: 'Complete' | 'Failed' | 'Running';
  readonly message: string;
}

const running = (message: string): RolloutState => ({ phase: 'Running', message });
const failed = (message: string): RolloutState => ({ phase: 'Failed', message });

export function rolloutState(set: AnySet): RolloutState {
  const { metadata, spec, status } = set;
  if (metadata.deletionTimestamp !== undefined) return failed('the set is being deleted');
  if (!status || Number(status.observedGeneration ?? 0) < Number(metadata.generation)) {
    return running('waiting for the controller to observe the newest spec');
  }
  const failure = failureOf(status);
  if (failure) return failed(`${failure.reason}: ${failure.message}`);
  if (isStoppedOrStarting(set)) {
    const { reason, message = '' } = findCondition(status.conditions, 'Progressing') ?? {};
    if (reason === 'Stopped') return { phase: 'Complete', message };
    return running(message);
  }

  const { count } = desiredOrdinals(set);
  const { updatedReplicas: updated = 0, availableReplicas: available = 0 } = status;
  // The status also counts the pods of a surge and of a scale-down.
  const counts = `${Math.min(updated, count)} of ${count} pods updated, ${available} available`;
  const awaited = awaitedBy(set, status, count);
  if (awaited !== undefined) return running(`${counts}: ${awaited}`);
  const partition = updated < count ? ` up to partition ${partitionOf(spec)}` : '';
  return { phase: 'Complete', message: `rollout complete${partition}: ${counts}` };
}

function failureOf({ conditions }: AnySetStatus) {
  const stalled = findCondition(conditions, 'Stalled');
  if (stalled?.status === 'True') return stalled;
  // A StatefulSet has no condition `Stalled`.
  const progress = findCondition(conditions, 'Progressing');
  return progress?.reason === 'FeatureGateDisabled' ? progress : undefined;
}

/** Undefined when nothing is left to wait for. */
function awaitedBy(set: AnySet, status: AnySetStatus, count: number): string | undefined {
  const isUpdated = (status.updatedReplicas ?? 0) >= count;
  if (!isUpdated && isPaused(set)) return 'the rollout is paused';
  if (!isUpdated && set.spec?.updateStrategy?.type === 'OnDelete') {
    return 'with the strategy OnDelete, a pod is updated only when you delete it';
  }
  const update =
    set.kind === 'OrdinalSet' ? awaitedByConditions(set) : awaitedByCounts(set, status, count);
  if (update !== undefined) return update;
  if ((status.availableReplicas ?? 0) < count) return 'waiting for pods to become available';
  return status.replicas > count ? 'waiting for surplus pods to be removed' : undefined;
}

const UPDATING = 'waiting for pods to be updated and become ready';

function awaitedByConditions({ spec, status }: AnySet): string | undefined {
  const conditions = status?.conditions;
  const { reason, message } = findCondition(conditions, 'Progressing') ?? {};
  // SS-499: with Recreate, the first update brings the condition.
  const isComplete = reason?.endsWith('Complete') ?? spec?.updateStrategy?.type === 'Recreate';
  // `Held` without a message: the update has come as far as the spec allows.
  const isSettled = isComplete || (reason === 'Held' && !message);
  if (!isSettled) return message || UPDATING;
  const ready = findCondition(conditions, 'Ready');
  return ready && ready.status !== 'True' ? ready.message : undefined;
}

function awaitedByCounts(set: AnySet, status: AnySetStatus, count: number) {
  const { spec } = set;
  const partition = partitionOf(spec);
  if (!hasUpdatedAllInReach(set)) return UPDATING;
  // With OnDelete, Kubernetes never advances the current revision.
  const advances = partition === 0 && count > 0 && spec?.updateStrategy?.type !== 'OnDelete';
  return advances && status.currentRevision !== status.updateRevision ? UPDATING : undefined;
}
