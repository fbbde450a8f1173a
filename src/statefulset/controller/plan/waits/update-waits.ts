// What outdated pods wait for, and what keeps a rollout from being complete.
import type { AnySet, AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals, ordinalStart } from '../../../../core/api/ordinal/members.ts';
import { firstOrdinalToUpdate } from '../../../../core/api/ordinal/update-reach.ts';
import { isPausedByUser } from '../acceptance/stalled-set.ts';
import { internedNameOf } from '../cache/pod-facts.ts';
import { firstIndexFromOrdinal, type FoundMembers } from '../find-members.ts';
import type { Member } from '../member.ts';
import type { DownMembers } from '../rollout/down-members.ts';
import type { Snapshot, Wait, WaitTarget } from '../snapshot.ts';
import type { GateName } from './gates.ts';
import {
  setWaitKey,
  waitTargetOf,
  waitsOfBlockedRanges,
  type WaitCause,
  type MemberRange,
} from './waits.ts';

type RowWithRevisions = MemberRange & Pick<FoundMembers, 'revisions' | 'downMembers'>;

/**
 * Builds the waits of outdated pods. They wait because of the OnDelete strategy, the partition or a
 * pause, or at `closed` if the rollout includes them.
 */
export function outdatedWaits(
  snapshot: Snapshot,
  row: RowWithRevisions,
  closed: WaitCause | undefined,
): Wait[] {
  const { set } = snapshot;
  const { members } = row;
  const update = internedNameOf(snapshot.revisions.update);
  const behind = (gate: 'OnDelete' | 'Partition' | 'Paused') => {
    const blocker = { waitsFor: waitTargetOf(gate, setWaitKey(snapshot)), sinceMs: undefined };
    return { gate, blocker };
  };
  if (set.spec?.updateStrategy?.type === 'OnDelete' && !isPausedByUser(set)) {
    return waitsOfBlockedRanges(row, oldPods(row, update), behind('OnDelete'));
  }
  const first = firstIndexFromOrdinal(members, firstOrdinalToUpdate(set, ordinalStart(set)));
  // OS-302: leave out an OrdinalSet's members that are down, because their waits are built in
  // down-members.ts.
  const { downMembers } = row;
  const old = closed ? oldPods(row, update, { from: first }) : [];
  const free = downMembers
    ? old.filter((index) => !isDecided(downMembers, members[index] as Member))
    : old;
  const kept = first > 0 ? oldPods(row, update, { to: first }) : [];
  return [
    ...(closed ? waitsOfBlockedRanges(row, free, closed) : []),
    ...waitsOfBlockedRanges(row, kept, behind(keptBy(set))),
  ];
}

/** The indexes from `from` to `to` that have an outdated, non-terminating pod. */
function oldPods(
  { revisions, without }: RowWithRevisions,
  update: string,
  { from = 0, to = revisions.length }: { from?: number; to?: number } = {},
): number[] {
  const old: number[] = [];
  for (let index = from; index < to; index++) {
    const revision = revisions[index];
    if (revision === undefined || revision === update) continue;
    if (!without?.has(index)) old.push(index);
  }
  return old;
}

const keptBy = ({ spec }: AnySet) => (spec?.paused === true ? 'Paused' : 'Partition');

/** SS-445, SS-472, SS-481: what status.currentRevision waits for. */
export function completionWait(snapshot: Snapshot, status: AnySetStatus): Wait | undefined {
  const { set, options } = snapshot;
  if (status.currentRevision === status.updateRevision) return undefined;
  const object = setWaitKey(snapshot);
  const wait = (gate: GateName, target: Partial<WaitTarget> = {}): Wait => ({
    object,
    gate,
    waitsFor: { ...waitTargetOf(gate, object), ...target },
    sinceMs: undefined,
  });
  const type = set.spec?.updateStrategy?.type;
  if (type === 'OnDelete' && options.emulatedVersion === '1.36') return wait('OnDelete');
  const replicas = desiredOrdinals(set).count;
  if (set.spec?.paused === true) return wait('Paused');
  const partition = set.spec?.updateStrategy?.rollingUpdate?.partition ?? 0;
  if (partition > 0 && replicas > 0) return wait('Partition', { wanted: '0' });
  const working = set.kind === 'OrdinalSet' ? 'availableReplicas' : 'readyReplicas';
  const counts = ['updatedReplicas', working, 'replicas'] as const;
  const missing = counts.find((field) => status[field] !== replicas);
  if (!missing) return undefined;
  return wait('RolloutIncomplete', { field: `status.${missing}`, wanted: String(replicas) });
}

const isDecided = ({ kept, toUpdate }: DownMembers, { ordinal }: Member) =>
  kept.has(ordinal) || toUpdate.has(ordinal);
