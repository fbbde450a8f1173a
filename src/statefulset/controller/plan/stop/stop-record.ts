// Records which members ran before a stop, and with which spec and revisions (OS-209).
import type { ControllerRevision, Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import {
  isStopped,
  type AnySet,
  type AnySetSpec,
  type AnySetStatus,
} from '../../../../core/api/ordinal/any-set.ts';
import { hasLeft } from '../../../../core/api/ordinal/hook-marks.ts';
import { activeOrdinalsOf, claimNames } from '../../../../core/api/ordinal/members.ts';
import { formatOrdinals, listedOrdinals } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf, parsePodName, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { retentionPolicy } from '../../../../core/api/ordinal/retention-policy.ts';
import { revisionForNewPod } from '../../../../core/api/ordinal/update-reach.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { pendingLeaves } from '../membership/restart-to-leave.ts';
import { historyOf, lastRevisionOf, revisionNamed } from '../rollout/history.ts';
import { rolloutStatusOf } from '../rollout/record.ts';
import type { Snapshot } from '../snapshot.ts';

export type StopRecord = NonNullable<AnySetStatus['stop']>;

export interface EarlierMembers {
  /** The snapshot with the spec that they ran with. No scale-down deletes a PVC under it. */
  readonly earlier: Snapshot;
  /** The revision of each member, by ascending ordinal. */
  readonly revisions: ReadonlyMap<number, ControllerRevision>;
  /** `accepted` is undefined if no member has run, so that no change has to wait. */
  readonly records: Pick<AnySetStatus, 'accepted' | 'rollout'> & { readonly stop: StopRecord };
}

export const podsByOrdinal = memoized(
  (pods: readonly Pod[]): ReadonlyMap<number, Pod> =>
    new Map(pods.map((pod) => [ordinalOf(pod), pod])),
);

export function earlierMembers(snapshot: Snapshot): EarlierMembers {
  const { set, pods } = snapshot;
  const { stop, accepted } = set.status ?? {};
  const left = leftMembers(snapshot);
  const leftOrdinals = new Set(left.map(({ name }) => parsePodName(name).ordinal));
  const membersIn = (one: Snapshot) =>
    [...new Set(membersThatRan(one))]
      .filter((ordinal) => ordinal >= 0 && !leftOrdinals.has(ordinal))
      .toSorted((a, b) => a - b);

  const before = withSpec(snapshot, accepted?.spec ?? set.spec);
  const ran = membersIn(before);
  // A restore creates a set without members, and then gives it the spec that its PVCs belong to.
  const isNew = ran.length === 0 && isStopped(set);
  const earlier = isNew ? withSpec(snapshot, set.spec) : before;
  const members = isNew ? membersIn(earlier) : ran;
  const usual = (ordinal: number) =>
    isNew ? revisionForNewPod(set, ordinal, snapshot.revisions) : snapshot.revisions.current;
  const revisions = new Map(
    members.map((member) => [member, knownRevision(earlier, member) ?? usual(member)]),
  );
  const ready = pods.filter((pod) => isRunningReady(pod) && !isTerminating(pod));
  const wereReady = stop ? stop.wereReady : ready.length > 0 && ready.length === members.length;
  return {
    earlier,
    revisions,
    records: {
      accepted: isNew ? undefined : accepted,
      rollout: rolloutRecord(snapshot, revisions),
      stop: {
        members: formatOrdinals(members),
        ...(wereReady && { wereReady }),
        ...(left.length > 0 && { left }),
      },
    },
  };
}

/** Only `whenDeleted` follows the present spec, because the set may be deleted at any time. */
function withSpec(snapshot: Snapshot, fields: object | undefined): Snapshot {
  const { set } = snapshot;
  const spec = {
    ...fields,
    template: set.spec?.template,
    stopped: false,
    persistentVolumeClaimRetentionPolicy: { ...retentionPolicy(set), whenScaled: 'Retain' },
  } as AnySetSpec;
  const earlier: AnySet = { ...set, spec };
  return { ...snapshot, set: earlier };
}

/** A member that was being removed counts until it has left, because it may still be a voter. */
function membersThatRan(snapshot: Snapshot): number[] {
  const { set, pods, claim } = snapshot;
  const hasRun = (ordinal: number) =>
    claimNames(set, ordinal).some(claim) || lastRevisionOf(snapshot, ordinal) !== undefined;
  return [
    ...listedOrdinals(set.status?.stop?.members),
    ...pods.map(ordinalOf),
    ...activeOrdinalsOf(set).filter(hasRun),
    ...pendingLeaves(snapshot).flatMap(({ ordinal, obstacle }) => (obstacle ? [] : ordinal)),
  ];
}

function leftMembers({ set, pods }: Snapshot): NonNullable<StopRecord['left']> {
  const recorded = set.status?.stop?.left ?? [];
  const seen = pods.filter(hasLeft).map((pod) => ({ name: nameOf(pod), uid: uidOf(pod) }));
  return [...recorded, ...seen.filter(({ uid }) => !recorded.some((pod) => pod.uid === uid))];
}

function knownRevision(snapshot: Snapshot, ordinal: number): ControllerRevision | undefined {
  const pod = podsByOrdinal(snapshot.pods).get(ordinal);
  const recorded = revisionNamed(snapshot, historyOf(snapshot).revisions.get(ordinal));
  const own = pod && revisionNamed(snapshot, revisionOf(pod));
  // The record of a terminating pod has the revision that the pod was deleted in order to get.
  return pod && isTerminating(pod) ? (recorded ?? own) : (own ?? recorded);
}

/** `status.rollout` keeps the revisions for the start, for backups and for the next rollout. */
function rolloutRecord(
  snapshot: Snapshot,
  ofMembers: EarlierMembers['revisions'],
): AnySetStatus['rollout'] {
  const history = historyOf(snapshot);
  const update = nameOf(snapshot.revisions.update);
  const revisions = new Map(history.revisions);
  for (const [ordinal, revision] of ofMembers) revisions.set(ordinal, nameOf(revision));
  if (revisions.size === 0) return undefined;
  const updated = [...history.updated].filter((ordinal) => revisions.get(ordinal) === update);
  for (const ordinal of updated) revisions.delete(ordinal);
  return rolloutStatusOf(snapshot, {
    updated,
    working: [...history.working],
    starting: [],
    revisions,
  });
}
