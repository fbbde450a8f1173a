// Sets that are updated one after the other, as one rollout (OS-319): the zones or the tiers of one
// application. Their status is all that they know of each other.
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../ordinals.ts';
import type { Snapshot, Wait } from '../snapshot.ts';

const groupOf = ({ spec }: AnySet) => spec?.updateStrategy?.rollingUpdate?.group;

/** The key of the set's rollout group, if it is in one. */
export function groupKeyOf(set: AnySet): string | undefined {
  const group = groupOf(set);
  return group && `${namespaceOf(set)}/${group.name}`;
}

/** Another set of the group that this one's update waits for, and what for. */
export function setAhead({ set, group = [] }: Snapshot): Wait['waitsFor'] | undefined {
  for (const other of group) {
    if (isTerminating(other)) continue;
    const wanted = whatIsMissing(other, comesBefore(other, set));
    if (wanted) return { object: `${other.kind}/${nameOf(other)}`, ...wanted };
  }
  return undefined;
}

/** By their `order`, then by name. */
function comesBefore(other: AnySet, set: AnySet): boolean {
  const [first = 0, second = 0] = [groupOf(other)?.order, groupOf(set)?.order];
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
    // The later set started first, and yields once it sees this set's update.
    const isBusy = reason !== undefined && BUSY.includes(reason);
    return isBusy ? { field: PROGRESS, wanted: 'Waiting' } : undefined;
  }
  const isSame = status?.currentRevision === status?.updateRevision;
  const isDone =
    reason === 'Held' ||
    (isSame && (status?.failedRevision ?? status?.unverifiedMembers) === undefined);
  return isDone ? undefined : { field: PROGRESS, wanted: 'Complete' };
}
