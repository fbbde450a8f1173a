// Adds extra members to an OrdinalSet beyond its replicas. They keep the serving capacity during an
// update (OS-320), and are also used while the set has no leader (OS-321).
import { resolveIntOrPercent } from '../../../../core/api/meta/share.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { isLeaving } from '../../../../core/api/ordinal/hook-marks.ts';
import {
  desiredOrdinals,
  ordinalStart,
  ordinalsWithOffline,
} from '../../../../core/api/ordinal/members.ts';
import { parseRanges, type Range } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import {
  EXTRA_ANNOTATION,
  isSurgeMember,
  ordinalOf,
} from '../../../../core/api/ordinal/pod-identity.ts';
import { isInUpdateRange } from '../../../../core/api/ordinal/update-reach.ts';
import { memoizedPair } from '../../../../core/base/pure/memoize.ts';
import { isAvailableSince } from '../../../../core/workload/plan/pod-state.ts';
import { podSummariesOf, internedNameOf, specKeyOf } from '../cache/pod-facts.ts';
import { effectiveRevisionOf } from '../member.ts';
import { noSpareMemberMessage } from '../membership/quorum.ts';
import type { Action, Snapshot, PlanStage } from '../snapshot.ts';
import { maxUnavailableOf } from '../update.ts';
import { groupSetToWaitFor } from './group.ts';
import { isResizable } from './resize.ts';

/** Adds the surge replicas that the set needs now to the snapshot. */
export function withSurge(snapshot: Snapshot): Snapshot {
  const { set } = snapshot;
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  if (type !== 'RollingUpdate' || rollingUpdate?.maxSurge === undefined) return snapshot;
  const most = resolveIntOrPercent(rollingUpdate.maxSurge, desiredOrdinals(set).count, 'up');
  const extra = extraMembers(snapshot, most);
  return extra === 0 ? snapshot : { ...snapshot, set: withExtra(set, extra) };
}

/**
 * Returns the set with `extra` more replicas. It is memoized, so that caches keyed by the resulting
 * object keep working.
 */
const withExtra = memoizedPair((set: AnySet, extra: number): AnySet => ({
  ...set,
  spec: specWithExtra(set, extra),
}));

/** A `maxUnavailable` percentage still refers to the replicas in the user's spec. */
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

/** Annotates the new pods that are beyond the replicas of `asked`. */
export function markSurgeMembers(asked: AnySet, stages: readonly PlanStage[]): PlanStage[] {
  const { indexOf } = desiredOrdinals(asked);
  const marked = (action: Action): Action => {
    if (action.type !== 'create-pod' || indexOf(ordinalOf(action.pod)) >= 0) return action;
    const { metadata } = action.pod;
    const annotations = { ...metadata.annotations, [EXTRA_ANNOTATION]: 'true' };
    return { ...action, pod: { ...action.pod, metadata: { ...metadata, annotations } } };
  };
  return stages.map((stage) =>
    stage.step !== 'replicas'
      ? stage
      : {
          ...stage,
          tasks: stage.tasks.map((task) => ({ ...task, actions: task.actions.map(marked) })),
        },
  );
}

/**
 * The number of surge members: one for each outdated member, up to `most`. None is added while the
 * update waits or a scale-down is unfinished, because a broken condemned pod would be mistaken for
 * the first surge member.
 */
function extraMembers(snapshot: Snapshot, most: number): number {
  const { set, revisions, pods, nowMs } = snapshot;
  const specKey = specKeyOf(set);
  const { indexOf, count, ordinalAt } = desiredOrdinals(set);
  const { indexOf: indexWithExtra } = desiredOrdinals(withExtra(set, most));
  const update = internedNameOf(revisions.update);
  const availability = { minReadySeconds: set.spec?.minReadySeconds ?? 0, nowMs };
  let isBegun = false;
  let isScaledDown = true;
  let extra = 0;
  let done = 0;
  for (const facts of podSummariesOf(pods)) {
    const { ordinal, pod } = facts;
    if (indexOf(ordinal) < 0) {
      const isStaying = !facts.isTerminating && !isLeaving(set, pod);
      if (isSurgeMember(pod) && isStaying && indexWithExtra(ordinal) >= 0) extra++;
      isScaledDown &&= isSurgeMember(pod);
    } else if (isInUpdateRange(set, ordinal)) {
      const isOld = effectiveRevisionOf(snapshot, facts, specKey) !== update;
      isBegun ||= isOld && !isResizable(snapshot, pod, ordinal);
      if (!isOld && !facts.isTerminating && isAvailableSince(facts, availability)) done++;
    }
  }
  if (set.spec?.paused === true) return extra;
  const ordinals = Array.from({ length: count }, (_, index) => ordinalAt(index));
  const left = ordinals.filter((ordinal) => isInUpdateRange(set, ordinal)).length - done;
  const mayCome = isBegun && isScaledDown && !groupSetToWaitFor(snapshot);
  const wanted = Math.min(mayCome ? most : extra, left);
  // OS-323: no surge if the quorum would still need every member.
  return wanted > 0 && noSpareMemberMessage(withExtra(set, wanted)) !== undefined ? 0 : wanted;
}

/**
 * Returns the snapshot with these ordinals added to the set, even if they are not adjacent to its
 * current ordinals.
 */
export function withAddedOrdinals(snapshot: Snapshot, ordinals: readonly number[]): Snapshot {
  const { set } = snapshot;
  const added = ordinals.filter((ordinal) => desiredOrdinals(set).indexOf(ordinal) < 0);
  if (added.length === 0) return snapshot;
  const spec = set.spec as AnySetSpec;
  const all = ordinalsWithOffline(set);
  const members = Array.from({ length: all.count }, (_, index) => all.ordinalAt(index));
  const sorted = [...new Set([...members, ...added])].toSorted((a, b) => a - b);
  const [start = 0] = sorted;
  const removed = sorted.flatMap((ordinal, index) => {
    const next = sorted[index + 1] ?? 0;
    return next > ordinal + 1 ? `${ordinal + 1}-${next - 1}` : [];
  });
  const offline = added
    .reduce(withoutOrdinal, parseRanges(spec.ordinals?.offline))
    .map(({ first, last }) => `${first}-${last}`);
  const { updateStrategy, ...larger } = specWithExtra(set, sorted.length - members.length);
  // Adjust the partition, because it is relative to the first ordinal, which may have changed.
  const partition = (updateStrategy?.rollingUpdate?.partition ?? 0) + ordinalStart(set) - start;
  const rollingUpdate = { ...updateStrategy?.rollingUpdate, partition: Math.max(partition, 0) };
  const changed: AnySetSpec = {
    ...larger,
    ordinals: { start, removed, offline },
    updateStrategy: { ...updateStrategy, rollingUpdate },
  };
  return { ...snapshot, set: { ...set, spec: changed } };
}

function withoutOrdinal(ranges: readonly Range[], ordinal: number): readonly Range[] {
  return ranges
    .flatMap(({ first, last }) => [
      { first, last: Math.min(last, ordinal - 1) },
      { first: Math.max(first, ordinal + 1), last },
    ])
    .filter(({ first, last }) => first <= last);
}
