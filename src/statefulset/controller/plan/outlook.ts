// What the controller is going to do with one member. The tools ask here, instead of repeating a
// rule of the planner.
//
// A running member keeps its old template for the reason in `wait.gate`, which is the first of
// these that applies. A star marks what only an OrdinalSet has. waits/gates.ts describes each gate.
//
//   Paused*, OnDelete, Partition  The spec excludes it. A partition counts from `ordinals.start`.
//   RevisionUnproven*             It is down, and the edit may be faulty (rollout/down-reasons.ts).
//   ScalingFirst                  An ordered set has a member that is missing, unready or surplus.
//   GroupTurn*                    Another set of its rollout group is first (rollout/group.ts).
//   UpdateBudget*                 An updated member crashes.
//   UpdateOrder*                  An updated member is not verified, or a removed one has to leave.
//   UpdateBudget                  A member with an earlier `place` is not updated and available, or
//                                 `maxUnavailable` are down. A StatefulSet without the feature gate
//                                 MaxUnavailableStatefulSet calls this UpdateOrder.
//   QuorumOfAll*, QuorumNeeded*   Too few members would be left. Offline members count as down.
//   LeaderHandsOver*, HookRefused*, MemberResizes*, VolumeMigrates*
//                                 Its turn has come, but that step has not ended.
//
// None of these applies if the set is stopped*, if its update was undone*, or if the whole set
// waits (SetTerminating and RecreateGateOff in the waits of `plan`). An invalid or refused edit
// stalls* the set, which then runs its last accepted spec as if paused (acceptance/stalled-set.ts).
//
// `wait` is right only for a snapshot with the set's PDBs, its rollout group and the options of the
// controller. `observedSnapshot` has none of them, and the other fields do not need them.
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { isStoppedOrStarting } from '../../../core/api/ordinal/any-set.ts';
import { hasLeft, isLeaving } from '../../../core/api/ordinal/hook-marks.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import { ordinalOf, revisionOf } from '../../../core/api/ordinal/pod-identity.ts';
import { memoized } from '../../../core/base/pure/memoize.ts';
import { claimsOfOrdinal } from './claim-changes.ts';
import { needsMigration } from './claims.ts';
import { findMembers } from './find-members.ts';
import { newPodOf } from './ordinalset-members.ts';
import { withLeaderLast } from './ordinalset-updates.ts';
import { plan, runningSnapshot } from './plan.ts';
import { isDeletedWithPod } from './retention.ts';
import type { Snapshot, Wait } from './snapshot.ts';
import { volumeReplacementStepOf } from './volumes/replacement.ts';
import { podWaitKey } from './waits/waits.ts';

/** Each field is computed when it is read, because some take a plan of the whole set. */
export interface Outlook {
  /**
   * The pod that the member gets if its present one is deleted now. Undefined if it is removed, or
   * has no pod during a stop. It has the new template, also with OnDelete, except in these cases:
   * - Below the partition, it has `status.currentRevision`. The same goes for the lowest
   *   `status.currentReplicas` members of a StatefulSet that has no `rollingUpdate` block.
   * - An OrdinalSet that is paused or stopped gives it the template that it had. So does a stalled
   *   rolling update, unless that template can no longer start.
   * - An OrdinalSet does the same for an outdated member while the edit may be faulty, as when an
   *   updated member crashes (`decideDownMembers`).
   */
  readonly nextPod: Pod | undefined;
  /** The revision of `nextPod`. */
  readonly nextRevision: string | undefined;
  /** Its turn in a full update, from 0. The leader is last. Undefined if it is removed. */
  readonly place: number | undefined;
  /** What the member waits for. Undefined if nothing holds back this member in particular. */
  readonly wait: Wait | undefined;
  /** What becomes of its PVCs in the end, also if that has to wait for a leader or a hook. */
  readonly claims: 'kept' | 'deleted' | 'replaced' | 'migrated';
}

const waitsOf = memoized((snapshot: Snapshot) => plan(snapshot).waits);
const membersOf = memoized((snapshot: Snapshot) => findMembers(runningSnapshot(snapshot)).members);

const placesOf = memoized((snapshot: Snapshot) => {
  const order = withLeaderLast(snapshot.set, membersOf(snapshot).toReversed());
  return new Map(order.map(({ ordinal }, place) => [ordinal, place]));
});

export function outlookOf(snapshot: Snapshot, ordinal: number): Outlook {
  return {
    get nextPod() {
      return nextPodOf(snapshot, ordinal);
    },
    get nextRevision() {
      const pod = nextPodOf(snapshot, ordinal);
      return pod && revisionOf(pod);
    },
    get place() {
      return placesOf(snapshot).get(ordinal);
    },
    get wait() {
      return waitOf(snapshot, ordinal);
    },
    get claims() {
      return fateOfClaims(snapshot, ordinal);
    },
  };
}

const podOf = ({ pods }: Snapshot, ordinal: number) =>
  pods.find((pod) => ordinalOf(pod) === ordinal);

function nextPodOf(snapshot: Snapshot, ordinal: number): Pod | undefined {
  const { set, pods, revisions } = snapshot;
  const pod = podOf(snapshot, ordinal);
  // OS-210: a start brings each member back as it was.
  if (isStoppedOrStarting(set)) return pod;
  const without = { ...snapshot, pods: pods.filter((other) => other !== pod) };
  const found = findMembers(without);
  const member = found.members.find((candidate) => candidate.ordinal === ordinal);
  const next = member && newPodOf(without, member, found);
  if (!next || !pod || revisions.known) return next;
  // Without the revisions, an earlier template is known only from a pod that has it.
  const isEarlier = revisionOf(next) !== set.status?.updateRevision || set.status.failedRevision;
  return isEarlier ? { ...next, spec: pod.spec } : next;
}

/** A wait that holds the member back comes before the one for its own health. */
function waitOf(snapshot: Snapshot, ordinal: number): Wait | undefined {
  const waits = waitsOf(snapshot);
  const own = podWaitKey(podNameOf(snapshot.set, ordinal));
  return (
    waits.find(
      ({ ordinals }) => ordinals && ordinals.first <= ordinal && ordinal <= ordinals.last,
    ) ?? waits.find(({ object }) => object === own)
  );
}

function fateOfClaims(snapshot: Snapshot, ordinal: number): Outlook['claims'] {
  const { set } = snapshot;
  const pod = podOf(snapshot, ordinal);
  if (pod) {
    const goesForGood = isLeaving(set, pod) && hasLeft(pod);
    const owner = { name: nameOf(pod), uid: uidOf(pod), ordinal, goesForGood };
    const claims = claimsOfOrdinal(snapshot, ordinal);
    if (claims.some((claim) => isDeletedWithPod(set, claim, owner))) return 'deleted';
  }
  const members = membersOf(snapshot);
  const member = members.find((candidate) => candidate.ordinal === ordinal);
  if (member && volumeReplacementStepOf(snapshot, member, members)) return 'replaced';
  return member && needsMigration(runningSnapshot(snapshot), ordinal) ? 'migrated' : 'kept';
}
