// Reads `status.rollout`, which records each member's revision so that it is still known after the
// member's pod is gone (OS-334).
import type { ControllerRevision } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { claimNames, desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { listedOrdinals } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import {
  recordedRevisions,
  recordedRollout,
} from '../../../../core/api/ordinal/restored-revisions.ts';
import { memoizedPair } from '../../../../core/base/pure/memoize.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import type { Snapshot } from '../snapshot.ts';

export interface RolloutHistory {
  /** The members that this rollout has updated to its revision. */
  readonly updated: ReadonlySet<number>;
  /** The members that are not updated yet, and have been ready since the rollout began. */
  readonly working: ReadonlySet<number>;
  /**
   * For each member, its last revision, or the revision that its pod was deleted in order to get.
   */
  readonly revisions: ReadonlyMap<number, string>;
  /** Since when the set has lacked its quorum in this rollout (OS-342). */
  readonly quorumLostMs: number | undefined;
}

const parsed = memoizedPair((set: AnySet, update: string): RolloutHistory => {
  const recorded = recordedRollout(set) ?? {};
  const { revision = update, updated, working } = recorded;
  const ofThisRollout = (list: string | undefined) =>
    listedOrdinals(revision === update ? list : undefined);
  return {
    updated: ofThisRollout(updated),
    working: ofThisRollout(working),
    revisions: recordedRevisions(recorded, update),
    quorumLostMs: revision === update ? parseTime(recorded.quorumLostTime) : undefined,
  };
});

export const historyOf = ({ set, revisions }: Snapshot) => parsed(set, nameOf(revisions.update));

export const revisionNamed = (
  { revisions: { known = [], current, update } }: Snapshot,
  name: string | undefined,
) => [update, current, ...known].find((revision) => nameOf(revision) === name);

/** The revision that a member without a pod had; undefined for a new member. */
export function lastRevisionOf(
  snapshot: Snapshot,
  ordinal: number,
): ControllerRevision | undefined {
  const { set, revisions } = snapshot;
  const name = historyOf(snapshot).revisions.get(ordinal);
  if (name !== undefined) return revisionNamed(snapshot, name) ?? revisions.current;
  // In the first sync of a rollout there is no record yet, so infer from the previous replica count
  // and from the PVCs whether the member had a pod. A restored set has PVCs, but no replicas yet.
  const { rollout, replicas = 0 } = set.status ?? {};
  if (rollout || replicas === 0) return undefined;
  const hadPod =
    desiredOrdinals(set).indexOf(ordinal) < replicas ||
    claimNames(set, ordinal).some(snapshot.claim);
  if (!hadPod) return undefined;
  if (set.spec?.updateStrategy?.type === 'RollingUpdate') return revisions.current;
  // The current revision may be long outdated, because other strategies need not advance it.
  return revisionNamed(snapshot, set.status?.updateRevision) ?? revisions.update;
}

/** The revision of a paused member's next pod. With Recreate, all have the same one (SS-496). */
export function pausedRevisionOf(snapshot: Snapshot, ordinal: number) {
  const { set, pods } = snapshot;
  if (set.spec?.updateStrategy?.type !== 'Recreate') return lastRevisionOf(snapshot, ordinal);
  const [recorded] = historyOf(snapshot).revisions.values();
  const shared = pods[0] ? revisionOf(pods[0]) : recorded;
  return revisionNamed(snapshot, shared) ?? lastRevisionOf(snapshot, ordinal);
}
