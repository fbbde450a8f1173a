// Writes `status.rollout`, which history.ts reads (OS-334).
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { formatOrdinals, listedOrdinals } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { failsToStart, isFlapping } from '../../../../core/workload/plan/pod-health.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { claimsOfOrdinal } from '../claim-changes.ts';
import type { FoundMembers } from '../find-members.ts';
import { keepsRevision } from '../membership/restart-to-leave.ts';
import { startedMembersOf } from '../membership/started-members.ts';
import type { Snapshot, PlanStage, MemberTask } from '../snapshot.ts';
import { startingMembers } from './failed-revision.ts';
import { quorumLostMs } from './held-back.ts';
import { historyOf, lastRevisionOf } from './history.ts';

/**
 * Computes `status.rollout` as it will be after `stages`. It is stored before they are carried out.
 */
export function rolloutRecord(
  snapshot: Snapshot,
  { members, condemned, downMembers }: FoundMembers,
  stages: readonly PlanStage[],
): AnySetStatus['rollout'] {
  if (!downMembers) return undefined;
  const { set } = snapshot;
  const history = historyOf(snapshot);
  const updated = new Set([
    ...downMembers.trial.updated.map(({ ordinal }) => ordinal),
    ...downMembers.toUpdate,
    ...stages
      .flatMap(({ step, tasks }) => (step === 'update' ? tasks.filter(changesPod) : []))
      .map(({ ordinal }) => ordinal),
  ]);
  const started = startedMembersOf(set);
  // A member that was scaled away may return to its PVCs during a pause, also one that begins
  // later.
  const isPaused = set.spec?.paused === true;
  const mayReturn = ([ordinal, revision]: [number, string]) =>
    desiredOrdinals(set).isMember(ordinal) ||
    started.has(ordinal) ||
    ((isPaused || revision === nameOf(snapshot.revisions.update)) &&
      claimsOfOrdinal(snapshot, ordinal).length > 0);
  const revisions = new Map([...history.revisions].filter(mayReturn));
  const working: number[] = [];
  for (const { pod, ordinal } of members) {
    const revision = pod ? revisionOf(pod) : lastRevisionOf(snapshot, ordinal)?.metadata.name;
    if (revision !== undefined) revisions.set(ordinal, revision);
    const hasWorked =
      history.working.has(ordinal) ||
      (pod && isRunningReady(pod) && !isFlapping(pod, snapshot.nowMs));
    if (hasWorked && !updated.has(ordinal)) working.push(ordinal);
  }
  for (const ordinal of updated) revisions.delete(ordinal);
  // A removed member that is restarted in order to leave must not return with a revision that has
  // failed.
  for (const pod of condemned) {
    const hasFailed =
      !isTerminating(pod) &&
      failsToStart(pod, snapshot.nowMs) &&
      !keepsRevision(snapshot, pod, members);
    const ordinal = ordinalOf(pod);
    if (hasFailed && started.has(ordinal) && !desiredOrdinals(set).isMember(ordinal))
      revisions.delete(ordinal);
  }
  const starting = startingMembers(snapshot, members);
  const rollout = rolloutStatusOf(snapshot, {
    updated: [...updated],
    working,
    starting,
    revisions,
  });
  const lostMs = quorumLostMs(downMembers.trial);
  return lostMs === undefined ? rollout : { ...rollout, quorumLostTime: formatTime(lostMs) };
}

/** True if the record lists a member as updated that the stored one does not. */
export function recordsNextMember(snapshot: Snapshot, rollout: AnySetStatus['rollout']): boolean {
  const { updated } = historyOf(snapshot);
  return [...listedOrdinals(rollout?.updated)].some((ordinal) => !updated.has(ordinal));
}

interface RolloutMembers extends Record<'updated' | 'working' | 'starting', number[]> {
  /** The revisions of the members that are not `updated`. */
  readonly revisions: ReadonlyMap<number, string>;
}

export function rolloutStatusOf(
  snapshot: Snapshot,
  { updated, working, starting, revisions }: RolloutMembers,
): NonNullable<AnySetStatus['rollout']> {
  return {
    revision: nameOf(snapshot.revisions.update),
    ...(updated.length > 0 && { updated: formatOrdinals(updated) }),
    ...(working.length > 0 && { working: formatOrdinals(working) }),
    ...(starting.length > 0 && { starting: formatOrdinals(starting) }),
    previous: [...new Set(revisions.values())].toSorted().map((revision) => ({
      revision,
      members: formatOrdinals(
        [...revisions.keys()].filter((ordinal) => revisions.get(ordinal) === revision),
      ),
    })),
  };
}

const changesPod = ({ actions }: MemberTask) => actions.some(({ type }) => type !== 'run-hook');
