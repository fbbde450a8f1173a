// Members that an OrdinalSet has beyond its replicas while it is updated, so that as many as usual
// serve meanwhile (OS-320).
import type { Pod } from '../../../api/generated/types.ts';
import { isTerminating, nameOf } from '../../../api/meta/object.ts';
import type { AnySet, AnySetSpec } from '../../../api/ordinal/any-set.ts';
import { shareOf } from '../../../workload/plan/share.ts';
import { isAvailableSince } from '../../../workload/plan/pod-state.ts';
import { electionLeftMs } from './departures.ts';
import { isLeaving } from './hooks.ts';
import { ordinalOf, parsePodName } from './identity.ts';
import { membersOf, placeIn, revisionIn, sharedNameOf } from './member.ts';
import { placesOf } from './places.ts';
import { maxUnavailableOf } from './plan-update.ts';
import { neededByAll } from './quorum.ts';
import { isResizable } from './resize.ts';
import { setAhead } from './rollout-group.ts';
import { isReached } from './rollout-reach.ts';
import type { Action, Snapshot, Stage } from './snapshot.ts';

/** The snapshot of a set that has so many replicas more as it needs now. */
export function withSurge(snapshot: Snapshot): Snapshot {
  const { set } = snapshot;
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  if (type !== 'RollingUpdate' || rollingUpdate?.maxSurge === undefined) return snapshot;
  const most = shareOf(rollingUpdate.maxSurge, placesOf(set).count, 'up');
  const extra = Math.max(extraMembers(snapshot, most), upToLostLeader(snapshot, most));
  return extra === 0 ? snapshot : { ...snapshot, set: withExtra(set, extra) };
}

const larger = new WeakMap<AnySet, Map<number, AnySet>>();

/** The same object for the same set: the planner knows it again. */
function withExtra(set: AnySet, extra: number): AnySet {
  const known = larger.get(set) ?? new Map<number, AnySet>();
  larger.set(set, known);
  const surged = known.get(extra) ?? { ...set, spec: specWithExtra(set, extra) };
  known.set(extra, surged);
  return surged;
}

/** A percentage stays one of the replicas that were asked for. */
function specWithExtra(set: AnySet, extra: number): AnySetSpec {
  const spec = set.spec as AnySetSpec;
  const { updateStrategy } = spec;
  const maxUnavailable = maxUnavailableOf(set);
  return {
    ...spec,
    replicas: (spec.replicas ?? 1) + extra,
    updateStrategy: {
      ...updateStrategy,
      rollingUpdate: { ...updateStrategy?.rollingUpdate, maxUnavailable },
    },
  };
}

/** On a pod that is there for the time of an update. */
const EXTRA = 'apps.ordinal.dev/extra';

export const isExtra = ({ metadata }: Pod) => metadata.annotations?.[EXTRA] !== undefined;

/** The same stages, in which pods beyond the replicas that `asked` has are marked. */
export function markExtra(asked: AnySet, stages: readonly Stage[]): Stage[] {
  const { indexOf } = placesOf(asked);
  const marked = (action: Action): Action => {
    if (action.type !== 'create-pod' || indexOf(ordinalOf(action.pod)) >= 0) return action;
    const { metadata } = action.pod;
    const annotations = { ...metadata.annotations, [EXTRA]: 'true' };
    return { ...action, pod: { ...action.pod, metadata: { ...metadata, annotations } } };
  };
  return stages.map((stage) => ({
    ...stage,
    tasks: stage.tasks.map((task) => ({ ...task, actions: task.actions.map(marked) })),
  }));
}

/**
 * As many as there are members to update, at most `most`. None is made while that waits, or members
 * that go are still there: a broken one of them would be taken for the one that comes first.
 */
function extraMembers(snapshot: Snapshot, most: number): number {
  const { set, revisions, pods, nowMs } = snapshot;
  const place = placeIn(set);
  const { indexOf, count, ordinalAt } = placesOf(set);
  const { indexOf: indexWithExtra } = placesOf(withExtra(set, most));
  const update = sharedNameOf(revisions.update);
  const availability = { minReadySeconds: set.spec?.minReadySeconds ?? 0, nowMs };
  let [isBegun, isScaledDown, extra, done] = [false, true, 0, 0];
  for (const member of membersOf(pods)) {
    const { ordinal, pod } = member;
    if (indexOf(ordinal) < 0) {
      const isStaying = !member.isTerminating && !isLeaving(set, pod);
      if (isExtra(pod) && isStaying && indexWithExtra(ordinal) >= 0) extra++;
      isScaledDown &&= isExtra(pod);
    } else if (isReached(set, ordinal)) {
      const isOld = revisionIn(snapshot, member, place) !== update;
      isBegun ||= isOld && !isResizable(snapshot, pod, ordinal);
      if (!isOld && !member.isTerminating && isAvailableSince(member, availability)) done++;
    }
  }
  if (set.spec?.paused === true) return extra;
  const ordinals = Array.from({ length: count }, (_, index) => ordinalAt(index));
  const left = ordinals.filter((ordinal) => isReached(set, ordinal)).length - done;
  const mayCome = isBegun && isScaledDown && !setAhead(snapshot);
  const wanted = Math.min(mayCome ? most : extra, left);
  // OS-323: with so many there would still be nobody who may go.
  return wanted > 0 && neededByAll(withExtra(set, wanted)) !== undefined ? 0 : wanted;
}

/**
 * One that came for an update and was lost while it led may alone have the last writes. If nobody
 * takes over it comes back to its volume, and stays until somebody leads.
 */
function upToLostLeader(snapshot: Snapshot, most: number): number {
  const { set, pods, lostLeader } = snapshot;
  const name = lostLeader?.lastExtra;
  if (name === undefined) return 0;
  const isBack = pods.some((pod) => nameOf(pod) === name && !isTerminating(pod));
  if (!isBack && electionLeftMs(snapshot) > 0) return 0;
  const index = placesOf(withExtra(set, most)).indexOf(parsePodName(name).ordinal);
  return Math.max(index + 1 - placesOf(set).count, 0);
}
