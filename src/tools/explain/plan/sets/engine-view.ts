// A set as its controller sees it, so that the planner decides here as it would in the cluster.
import { isFileSystemResizePending } from '../../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { isCordoned } from '../../../../statefulset/controller/plan/leader/drain.ts';
import { leaderRecord } from '../../../../statefulset/controller/plan/leader/leader-record.ts';
import {
  memberPodsOf,
  snapshotRevisionsOf,
} from '../../../../statefulset/controller/plan/observed-set.ts';
import { groupKeyOf } from '../../../../statefulset/controller/plan/rollout/group.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { claimsOfSet, findNamed, type ClusterFacts } from '../facts.ts';

/** The snapshot of the controller's next sync. */
export function snapshotOf(set: AnySet, facts: ClusterFacts): Snapshot {
  const { nowMs, claims = [], nodes } = facts;
  // A server without the gate drops `maxUnavailable`, so one that has kept the field honours it.
  const isGated = set.spec?.updateStrategy?.rollingUpdate?.maxUnavailable !== undefined;
  const hasGate = set.kind === 'StatefulSet' && isGated && !facts.options.maxUnavailable;
  const options = hasGate ? { ...facts.options, maxUnavailable: true } : facts.options;
  const pods = memberPodsOf(set, facts.pods);
  return {
    set,
    revisions: snapshotRevisionsOf(set, facts),
    pods,
    ...leaderOf(set, pods, nowMs),
    claim: (name) => findNamed(claims, name),
    namedClaims: claimsOfSet(set, facts),
    isCordoned: nodes && ((name) => isCordoned(findNamed(nodes, name))),
    budget: findNamed(facts.budgets, nameOf(set)),
    budgets: facts.budgets,
    group: groupOf(set, facts),
    heldGrowth: heldGrowthIn(claims),
    endingForMs: endingForMs(pods, nowMs),
    nowMs,
    options,
  };
}

const heldGrowthIn = memoized((claims: readonly PersistentVolumeClaim[]) =>
  claims.filter(isFileSystemResizePending),
);

function leaderOf(
  set: AnySet,
  pods: readonly Pod[],
  nowMs: number,
): Pick<Snapshot, 'leader' | 'lostLeader'> {
  const leader = leaderRecord(set, pods, { before: set.status?.leader, nowMs });
  const lostMs = parseTime(leader?.lostTime);
  const isLost = leader && lostMs !== undefined;
  return { leader, lostLeader: isLost ? { ...leader, forMs: nowMs - lostMs } : undefined };
}

/**
 * How long each pod has been terminating, estimated from the API. The controller uses its own
 * clock.
 */
function endingForMs(pods: readonly Pod[], nowMs: number): ReadonlyMap<string, number> {
  return new Map(
    pods.flatMap((pod) => {
      const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata;
      const endMs = parseTime(deletionTimestamp);
      if (endMs === undefined) return [];
      return [[uidOf(pod), nowMs - endMs + secondsToMs(deletionGracePeriodSeconds)]];
    }),
  );
}

/** The other sets of its rollout group. */
function groupOf(set: AnySet, { sets = [] }: ClusterFacts): AnySet[] {
  const key = groupKeyOf(set);
  if (key === undefined) return [];
  return sets.filter((other) => groupKeyOf(other) === key && nameOf(other) !== nameOf(set));
}
