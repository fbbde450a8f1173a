// A set as its controller sees it, so that the planner decides here as it would in the cluster.
import type { ControllerRevision, Pod } from '../../../../core/api/generated/types.ts';
import { recordedSpec, reportedStall } from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { isClaimOfSet } from '../../../../core/api/ordinal/members.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { matches } from '../../../../core/api/meta/labels.ts';
import { controllerOf, isObserved, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { isCordoned } from '../../../../statefulset/controller/plan/leader/drain.ts';
import { isFileSystemResizePending } from '../../../../statefulset/controller/plan/volumes/held-growth.ts';
import { isMemberOf } from '../../../../statefulset/controller/plan/identity.ts';
import { leaderRecord } from '../../../../statefulset/controller/plan/leader/leader-record.ts';
import {
  isRevisionOfSet,
  currentRevisionOf,
  decideUpdateRevision,
  revisionData,
} from '../../../../statefulset/controller/plan/revisions.ts';
import { groupKeyOf } from '../../../../statefulset/controller/plan/rollout/group.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { failedRevision } from '../../../../statefulset/controller/plan/rollout/progress.ts';
import { sortRevisions } from '../../../../core/workload/plan/revision-data.ts';
import { parsedSelector } from '../../../../core/workload/plan/selector.ts';
import type { ClusterFacts } from '../facts.ts';

/** The snapshot of the controller's next sync. */
export function snapshotOf(set: AnySet, facts: ClusterFacts): Snapshot {
  const { nowMs, options, claims = [], nodes } = facts;
  const byName = new Map(claims.map((claim) => [nameOf(claim), claim]));
  const pods = membersOf(set, facts.pods);
  return {
    set,
    revisions: revisionsOf(set, facts),
    pods,
    ...leaderOf(set, pods, nowMs),
    claim: (name) => byName.get(name),
    namedClaims: claims.filter((claim) => isClaimOfSet(set, nameOf(claim))),
    isCordoned: nodes && ((name) => isCordoned(nodes.find((node) => nameOf(node) === name))),
    budget: facts.budgets?.find((budget) => nameOf(budget) === nameOf(set)),
    budgets: facts.budgets,
    group: groupOf(set, facts),
    heldGrowth: claims.filter(isFileSystemResizePending),
    endingForMs: endingForMs(facts),
    nowMs,
    options,
  };
}

/** The set with the spec that its members have, which is an earlier one if it is stalled. */
export function setWithRunningSpec(
  set: AnySet,
  { revisions = [] }: Pick<ClusterFacts, 'revisions'>,
): AnySet {
  const record = reportedStall(set) && set.status?.accepted;
  const revision = record && revisions.find((one) => nameOf(one) === record.revision);
  return record && revision ? { ...set, spec: recordedSpec(record, revision) } : set;
}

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
function endingForMs({ pods, nowMs }: ClusterFacts): ReadonlyMap<string, number> {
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

/** The set's pods, and the orphans that it is about to adopt. */
export function membersOf(set: AnySet, pods: readonly Pod[]): Pod[] {
  const selector = parsedSelector(set.spec?.selector);
  return pods.filter((pod) => {
    const owner = controllerOf(pod);
    if (owner) return owner.uid === uidOf(set);
    return selector !== undefined && isMemberOf(set, pod) && matches(selector, pod.metadata.labels);
  });
}

function revisionsOf(set: AnySet, { revisions }: ClusterFacts): Snapshot['revisions'] {
  const collisionCount = set.status?.collisionCount ?? 0;
  if (!revisions) {
    const named = (name = '') => ({ ...nameless(set), metadata: { name } });
    const { currentRevision, updateRevision } = set.status ?? {};
    return { current: named(currentRevision), update: named(updateRevision), collisionCount };
  }
  const own = sortRevisions(revisions.filter((revision) => isRevisionOf(set, revision)));
  const update = observedRevision(set, own) ?? decidedRevision(set, own, collisionCount);
  const current = currentRevisionOf(set, own, update);
  const failed = failedRevision(set, nameOf(update));
  const known = [...own, update];
  return {
    current,
    update: failed === undefined ? update : current,
    collisionCount,
    known,
    failed,
  };
}

function isRevisionOf(set: AnySet, revision: ControllerRevision): boolean {
  const selector = parsedSelector(set.spec?.selector);
  return selector !== undefined && isRevisionOfSet(set, selector, revision);
}

/** The update revision that the controller chose, if it has observed the current spec. */
function observedRevision(
  set: AnySet,
  revisions: readonly ControllerRevision[],
): ControllerRevision | undefined {
  if (!isObserved(set)) return undefined;
  return revisions.find((revision) => nameOf(revision) === set.status?.updateRevision);
}

function decidedRevision(
  set: AnySet,
  revisions: readonly ControllerRevision[],
  collisionCount: number,
): ControllerRevision {
  const decision = decideUpdateRevision(set, revisions, collisionCount);
  return decision.type === 'create' ? decision.candidate : decision.revision;
}

const nameless = (set: AnySet): ControllerRevision => ({
  apiVersion: 'apps/v1',
  kind: 'ControllerRevision',
  metadata: {},
  data: revisionData(set),
  revision: 0,
});
