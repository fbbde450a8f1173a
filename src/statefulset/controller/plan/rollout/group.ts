// Rollout groups: sets that are updated one after the other, such as the zones or tiers of one
// application (OS-319). The sets coordinate only through each other's status.
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { isStallReason } from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import type { Snapshot, Wait } from '../snapshot.ts';

const groupOf = ({ spec }: AnySet) => spec?.updateStrategy?.rollingUpdate?.group;

/** The key of the set's rollout group, if it is in one. */
export function groupKeyOf(set: AnySet): string | undefined {
  const group = groupOf(set);
  return group && `${namespaceOf(set)}/${group.name}`;
}

/**
 * The other set in the group that this set's update waits for, and the status field that must
 * change.
 */
export function groupSetToWaitFor({ set, group = [] }: Snapshot): Wait['waitsFor'] | undefined {
  for (const other of group) {
    if (isTerminating(other)) continue;
    const wanted = whatIsMissing(other, comesBefore(other, set));
    if (wanted) return { object: `${other.kind}/${nameOf(other)}`, ...wanted };
  }
  return undefined;
}

/** True while another set of the group has updated a member, and is not available again. */
export function isGroupAwaitingUpdate({ group = [] }: Snapshot): boolean {
  return group.some(
    (other) =>
      !isTerminating(other) &&
      other.status?.rollout?.updated !== undefined &&
      (other.status.availableReplicas ?? 0) < desiredOrdinals(other).count,
  );
}

/** True if `other` is updated before `set`. Sets are sorted by their `order`, and then by name. */
function comesBefore(other: AnySet, set: AnySet): boolean {
  const first = groupOf(other)?.order ?? 0;
  const second = groupOf(set)?.order ?? 0;
  return first === second ? nameOf(other) < nameOf(set) : first < second;
}

const PROGRESS = 'status.conditions[Progressing].reason';
const BUSY = ['Updating', 'ProgressDeadlineExceeded', 'VerifyFailed'];

function whatIsMissing(other: AnySet, isEarlier: boolean): Omit<Wait['waitsFor'], 'object'> | void {
  const { metadata, status } = other;
  // The other set's status is out of date.
  if (status?.observedGeneration !== metadata.generation) {
    return { field: 'status.observedGeneration', wanted: String(metadata.generation) };
  }
  const { count } = desiredOrdinals(other);
  if ((status?.availableReplicas ?? 0) < count) {
    return { field: 'status.availableReplicas', wanted: String(count) };
  }
  const reason = findCondition(status?.conditions, 'Progressing')?.reason;
  if (!isEarlier) {
    // A set that is later in the order may have started its update first. Wait until it sees this
    // set's update and pauses.
    const isBusy = reason !== undefined && BUSY.includes(reason);
    return isBusy ? { field: PROGRESS, wanted: 'Waiting' } : undefined;
  }
  const isSame = status?.currentRevision === status?.updateRevision;
  const isDone =
    reason === 'Held' ||
    (isSame &&
      !isStallReason(reason) &&
      (status?.failedRevision ?? status?.unverifiedMembers) === undefined);
  return isDone ? undefined : { field: PROGRESS, wanted: 'Complete' };
}
