// An OrdinalSet keeps an edit from members that are down, in case the edit is faulty. If the set
// lacks its quorum meanwhile, this says when that ends, and how to end it now (OS-342).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { isStopped, progressDeadlineSeconds } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { isBelowPartition, isInUpdateRange } from '../../../../core/api/ordinal/update-reach.ts';
import { formatTime, parseTime } from '../../../../core/base/pure/time.ts';
import {
  brokenFromMs,
  hasRestarted,
  isBroken,
  isFlapping,
  isOnLostNode,
  isSteadilyReady,
  pastPendingFromMs,
  runningSteadilyFromMs,
  waitsForNode,
} from '../../../../core/workload/plan/pod-health.ts';
import { findMembers } from '../../../../statefulset/controller/plan/find-members.ts';
import { plan, runningSnapshot } from '../../../../statefulset/controller/plan/plan.ts';
import type { DownMembers } from '../../../../statefulset/controller/plan/rollout/down-members.ts';
import { mayFitOtherNodes } from '../../../../statefulset/controller/plan/rollout/placement.ts';
import { lacksQuorum } from '../../../../statefulset/controller/plan/rollout/trial.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, truncatedListText, type Reason, type Step } from '../reason.ts';
import { failingMemberOf, rollbackSteps } from './failing-member.ts';
import { mayForceRollout, updateNowSteps } from './forced-rollout.ts';
import { explainRepelled } from './repelling-pods.ts';

/** Each look into the future plans the whole set, so only so many moments are tried. */
const MOMENTS_MAX = 24;

const IF_NEEDED = 'if these pods need the new template, give it to them now';
const IF_PEERS_LACK =
  'only if its log shows that it fails for lack of its peers, give these pods the new template too';
const ABOUT_WEBHOOKS = {
  how: 'if a webhook places the pods of the new template on other nodes, see "Placement by a webhook" in docs/reference/ordinalset.md',
  commands: [],
};
const CHECK_FIRST =
  'Check it first: with a faulty one, they stay down even when their present trouble ends';

interface Ending {
  /** Continues a sentence. */
  readonly text: string;
  /** Absent if the hold does not end by itself. */
  readonly atMs?: number;
}

export function explainHold(snapshot: Snapshot, facts: ClusterFacts): Reason[] {
  const { set, revisions, nowMs } = snapshot;
  if (set.kind !== 'OrdinalSet' || isStopped(set) || isTerminating(set)) return [];
  const running = runningSnapshot(snapshot);
  const { members, downMembers } = findMembers(running);
  if (!lacksQuorum(running, members)) return [];
  const { stop, failedRevision } = set.status ?? {};
  const wanted = failedRevision ?? nameOf(revisions.update);
  const isDownAndOld = (pod: Pod) =>
    revisionOf(pod) !== wanted &&
    !isTerminating(pod) &&
    !isSteadilyReady(pod, nowMs) &&
    !isOnLostNode(pod);
  const isStuck = (pod: Pod) =>
    isBroken(pod, nowMs) ||
    isFlapping(pod, nowMs) ||
    downMembers?.holdEnds.get(ordinalOf(pod))?.reason === 'VolumeDropped';
  const old = members.flatMap(({ pod }) => (pod && isDownAndOld(pod) ? pod : []));
  const isEnding = !stop && failedRevision === undefined && downMembers?.toUpdate.size;
  if (isEnding) return [];

  const held = old.filter((pod) => isInUpdateRange(set, ordinalOf(pod)));
  const below = old.filter((pod) => !set.spec?.paused && isBelowPartition(set, ordinalOf(pod)));
  const clauses: Ending[] = [];
  if (held.some(isStuck)) {
    const ending = endingOf(snapshot, downMembers);
    clauses.push({ ...ending, text: `from ${namesOf(held)}${ending.text}` });
  }
  if (below.some(isStuck)) {
    const text = `from ${namesOf(below)}, because of its partition; that will not end by itself`;
    clauses.push({ text });
  }
  if (clauses.length === 0) return [];
  // The quorum may need a member below the partition, so the steps include it from the beginning.
  const pods = [below, held].flatMap((group) => (group.some(isStuck) ? group : []));
  const text = clauses.map((clause) => clause.text).join('. It also keeps it ');
  return [holdReason(snapshot, { ...clauses.at(-1), text, pods }, facts)];
}

const namesOf = (pods: readonly Pod[]) => truncatedListText(pods.map(nameOf));

interface Hold extends Ending {
  readonly pods: readonly Pod[];
}

function holdReason(snapshot: Snapshot, hold: Hold, facts: ClusterFacts): Reason {
  const { pods: held, text, atMs } = hold;
  const failing = failingMemberOf(snapshot);
  const lacksOnlyNodes =
    snapshot.set.status?.failedRevision === undefined &&
    held.every((pod) => waitsForNode(pod) && !mayFitOtherNodes(snapshot, pod));
  // The hold is not what keeps these pods down, and it protects them from a faulty edit.
  if (lacksOnlyNodes) {
    const reason = makeReason('HeldWithoutQuorum', {
      message: `the set lacks its quorum, because there is no node for ${namesOf(held)}, and the new template changes nothing that the scheduler reads`,
      opens: `provide nodes for these pods, which keep their old template${failing ? `, while ${failing.text}` : ''}`,
    });
    const rollback = failing ? rollbackSteps(snapshot, facts) : [];
    return { ...reason, opens: [...reason.opens, ...rollback, ABOUT_WEBHOOKS] };
  }
  const obstacle = `first remove the cause that keeps ${namesOf(held)} down, which is named below`;
  const reason = makeReason('HeldWithoutQuorum', {
    message: `the set lacks its quorum, and keeps the new template ${text}`,
    opens: failing ? `${failing.text}, so ${obstacle}` : obstacle,
    opensAt: atMs === undefined ? undefined : formatTime(atMs),
    byItself: atMs !== undefined,
  });
  if (!failing) return { ...reason, opens: updateSteps(snapshot, held, IF_NEEDED) };
  const lastResort = failing.mayLackPeers ? updateSteps(snapshot, held, IF_PEERS_LACK) : [];
  return { ...reason, opens: [...reason.opens, ...rollbackSteps(snapshot, facts), ...lastResort] };
}

function updateSteps(snapshot: Snapshot, held: readonly Pod[], condition: string): Step[] {
  const { set, pods } = snapshot;
  const repelled = pods.find((pod) => explainRepelled(pod, snapshot));
  if (repelled) return [{ how: `see the steps for ${nameOf(repelled)}`, commands: [] }];
  if (mayForceRollout(set)) return updateNowSteps(set, held, `${condition}. ${CHECK_FIRST}`);
  const how =
    "remove the cause that keeps these pods down, because the set's operator would revert the steps that update them now";
  return [{ how, commands: [] }];
}

/** A pod that is only starting does not make up for a hold that the user has to end. */
export function belowHold(reason: Reason, holds: readonly Reason[]): Reason {
  if (holds.every(({ byItself }) => byItself)) return reason;
  const opens = reason.opens.map((step) =>
    step.isIdle ? { ...step, how: 'see the steps for the set' } : step,
  );
  return { ...reason, opens };
}

function endingOf(snapshot: Snapshot, downMembers: DownMembers | undefined): Ending {
  const { set } = snapshot;
  if (set.status?.failedRevision !== undefined)
    return { text: ', because the update was undone; that will not end by itself' };
  if (set.status?.stop) {
    const atMs = firstMoment(snapshot, (later) => plan(later).status.stop === undefined);
    return until(
      atMs,
      'when the start is over and one member may try it',
      ' until its start is over',
    );
  }
  const holdEnds = [...(downMembers?.holdEnds.values() ?? [])];
  const [first] = holdEnds.toSorted((a, b) => a.atMs - b.atMs);
  if (first) {
    const mayBeUndone =
      first.reason === 'QuorumOverdue' &&
      set.spec?.updateStrategy?.rollingUpdate?.onFailure === 'Undo';
    const unless = mayBeUndone ? ', unless the update is undone then' : '';
    return { text: ` until ${formatTime(first.atMs)} at the latest${unless}`, atMs: first.atMs };
  }
  const { unproven = [] } = downMembers?.trial ?? {};
  // A pod that has restarted may not keep running for as long as the others wait for that.
  const atMs = unproven.some(({ pod }) => pod && hasRestarted(pod))
    ? undefined
    : firstMoment(
        snapshot,
        (later) => !!findMembers(runningSnapshot(later)).downMembers?.toUpdate.size,
      );
  if (unproven.length === 0)
    return until(
      atMs,
      'when one member tries it',
      '; that will not end while they stay as they are',
    );
  const names = truncatedListText(unproven.map(({ podName }) => podName));
  return until(atMs, 'if nothing changes', `; that will not end unless it works in ${names}`);
}

const until = (atMs: number | undefined, then: string, never: string): Ending =>
  atMs === undefined ? { text: never } : { text: ` until ${formatTime(atMs)}, ${then}`, atMs };

/** The first time at which the planner decides so, if the pods stay as they are. */
function firstMoment(snapshot: Snapshot, decides: (later: Snapshot) => boolean) {
  const { set, pods, nowMs } = snapshot;
  const deadlineMs = secondsToMs(progressDeadlineSeconds(set));
  const moments = pods.flatMap((pod) => [
    runningSteadilyFromMs(pod),
    pastPendingFromMs(pod),
    brokenFromMs(pod, nowMs),
    brokenFromMs(pod, nowMs) + deadlineMs,
  ]);
  moments.push(nowMs, (parseTime(set.status?.stop?.startTime) ?? Infinity) + deadlineMs);
  return [...new Set(moments)]
    .filter((atMs) => atMs >= nowMs && atMs < Infinity)
    .toSorted((a, b) => a - b)
    .slice(0, MOMENTS_MAX)
    .find((atMs) => decides({ ...snapshot, nowMs: atMs }));
}
