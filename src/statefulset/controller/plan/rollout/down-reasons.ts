// The reasons for which an outdated member that is down gets the update revision or keeps its own.
// The first one that applies decides. OS-302 has the same table.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import {
  brokenFromMs,
  cannotRun,
  isBroken,
  isOnlyPending,
  waitsForNode,
} from '../../../../core/workload/plan/pod-health.ts';
import { isPending, isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import type { Member } from '../member.ts';
import { pendingLeaves } from '../membership/restart-to-leave.ts';
import { mayBeNeeded } from './first-to-try.ts';
import { isGroupAwaitingUpdate } from './group.ts';
import type { HoldEnd } from './held-back.ts';
import { historyOf } from './history.ts';
import { editMayHelp, hasLostVolume, isLeftBehind } from './pending-pods.ts';
import { mayFitOtherNodes } from './placement.ts';
import { isDownAndOutdated, quorumSizeOf, type Trial } from './trial.ts';
import { cannotStart } from './unstartable.ts';

interface DownMember {
  readonly trial: Trial;
  readonly member: Member;
  readonly holdEnd: HoldEnd | undefined;
}

interface Reason {
  readonly name: string;
  /** What the updated members must have shown. Absent: anything. */
  readonly after?: readonly Trial['result'][];
  readonly applies: (down: DownMember) => boolean;
  /** Of the members with the verdict `try`, only one is updated, unless an updated member runs. */
  readonly verdict: 'update' | 'try' | 'keep';
}

const always = () => true;

const REASONS: readonly Reason[] = [
  { name: 'RevisionWorks', after: ['works'], applies: always, verdict: 'update' },
  { name: 'GroupIsUpdating', after: ['untried'], applies: waitsForGroup, verdict: 'keep' },
  { name: 'HoldEnded', applies: ({ holdEnd }) => holdEnd?.isDue === true, verdict: 'update' },
  { name: 'RevisionDoubtful', after: ['doubtful'], applies: always, verdict: 'keep' },

  { name: 'FirstIsDeparting', after: ['untried'], applies: awaitsDeparting, verdict: 'keep' },
  { name: 'EditGivesNoNode', after: ['untried'], applies: needsOnlyNode, verdict: 'keep' },
  { name: 'PeersAreLate', after: ['untried'], applies: awaitsLatePeers, verdict: 'keep' },
  { name: 'NobodyHasTried', after: ['untried'], applies: always, verdict: 'try' },

  { name: 'FirstLostItsVolume', after: ['stranded'], applies: replacesFirst, verdict: 'try' },
  { name: 'LeftBehind', after: ['runs'], applies: staysPending, verdict: 'try' },
  { name: 'MayOnlyBeLate', applies: ({ member }) => !!pendingPodOf(member), verdict: 'keep' },

  { name: 'OldTemplateCannotStart', applies: cannotStartAsItIs, verdict: 'try' },
  { name: 'MayRecover', applies: hasWorkedLately, verdict: 'keep' },
  { name: 'Crashes', applies: ({ member: { pod } }) => !!pod && cannotRun(pod), verdict: 'try' },
  { name: 'AllAreDown', applies: areAllBroken, verdict: 'try' },
];

const MAY_LACK_QUORUM: Reason = { name: 'MayLackQuorum', applies: always, verdict: 'keep' };

export function reasonOf(down: DownMember): Reason {
  const decides = ({ after, applies }: Reason) =>
    (after?.includes(down.trial.result) ?? true) && applies(down);
  return REASONS.find(decides) ?? MAY_LACK_QUORUM;
}

const pendingPodOf = ({ pod }: Member) => (pod && isOnlyPending(pod) ? pod : undefined);

/**
 * OS-319: the change may be failing in another set of the group. A member that has been broken all
 * along does not wait, because that set may need it for a quorum.
 */
function waitsForGroup({ trial: { snapshot }, member: { pod, ordinal } }: DownMember): boolean {
  if (!isGroupAwaitingUpdate(snapshot)) return false;
  return historyOf(snapshot).working.has(ordinal) || !pod || !isBroken(pod, snapshot.nowMs);
}

/** A Pending pod that may yet start, and whose vote the others may need. */
function awaitedPodOf({ trial, member }: DownMember): Pod | undefined {
  const pod = pendingPodOf(member);
  return pod && !hasLostVolume(trial.snapshot, pod) && mayBeNeeded(trial, member) ? pod : undefined;
}

/** The member that got the edit first is being scaled away, and still counts as the first. */
function awaitsDeparting(down: DownMember): boolean {
  const { snapshot, departing } = down.trial;
  const pod = departing.length > 0 && awaitedPodOf(down);
  return !!pod && !isLeftBehind(snapshot, pod, departing);
}

/** Trying the edit on this member would show nothing, and could cost the quorum. */
function needsOnlyNode(down: DownMember): boolean {
  const { snapshot, members, departing } = down.trial;
  const pod = departing.length === 0 && awaitedPodOf(down);
  if (!pod || !waitsForNode(pod) || mayFitOtherNodes(snapshot, pod)) return false;
  // If the edit may help another member, the one that has tried the previous edit tries it.
  const mayBeHelped = ({ pod: other }: Member) =>
    other !== undefined && waitsForNode(other) && mayFitOtherNodes(snapshot, other);
  return revisionOf(pod) === nameOf(snapshot.revisions.current) || !members.some(mayBeHelped);
}

/** Its program runs, and could not be ready with any revision until the others have started. */
function awaitsLatePeers({ trial, member: { pod } }: DownMember): boolean {
  if (!pod || isPending(pod) || cannotRun(pod)) return false;
  const { isNoneReady, awaitsOldPods } = outageOf(trial);
  return isNoneReady && awaitsOldPods;
}

/** A lost volume keeps the updated member from showing anything, however long the others wait. */
function replacesFirst({ trial: { snapshot, unproven }, member }: DownMember): boolean {
  const pod = pendingPodOf(member);
  const first = unproven[0]?.pod;
  return !!pod && !!first && hasLostVolume(snapshot, first) && editMayHelp(snapshot, pod);
}

/** The updated members have got past what keeps this pod Pending. */
function staysPending({ trial, member }: DownMember): boolean {
  const { snapshot, unprovenPods } = trial;
  const pod = pendingPodOf(member);
  if (!pod) return false;
  const hasNeverWorked =
    outageOf(trial).isNoneReady && !historyOf(snapshot).working.has(member.ordinal);
  const isSuspect = hasNeverWorked || editMayHelp(snapshot, pod);
  return isSuspect && isLeftBehind(snapshot, pod, unprovenPods);
}

function cannotStartAsItIs({ trial, member }: DownMember): boolean {
  return cannotStart(trial.snapshot, member);
}

/** It has been ready since the rollout began, or has been down for less than 30 s. */
function hasWorkedLately({ trial: { snapshot }, member: { pod, ordinal } }: DownMember): boolean {
  const { nowMs } = snapshot;
  return historyOf(snapshot).working.has(ordinal) || (!!pod && brokenFromMs(pod, nowMs) > nowMs);
}

/** The same for all members, and a set may have thousands of them. */
const outageOf = memoized(({ snapshot, members }: Trial) => {
  const isNoneReady = !members.some(({ pod }) => pod && isRunningReady(pod));
  // Members below the partition vote too, and so do removed ones until they have left.
  const down = members.filter((member) => isDownAndOutdated(snapshot, member));
  const leaving = pendingLeaves(snapshot);
  const outdatedLeaving = leaving.filter(
    ({ pod }) => pod && revisionOf(pod) !== nameOf(snapshot.revisions.update),
  );
  const pods = [...down, ...outdatedLeaving].flatMap(({ pod }) =>
    pod && !hasLostVolume(snapshot, pod) ? pod : [],
  );
  const isComing = (pod: Pod) => isOnlyPending(pod) || !isBroken(pod, snapshot.nowMs);
  const running = pods.filter((pod) => !isComing(pod) && !cannotRun(pod));
  const required = quorumSizeOf(snapshot, leaving.length);
  const awaitsOldPods = pods.some(isComing) && running.length < required;
  return { isNoneReady, awaitsOldPods };
});

/** No member is ready, and not merely because the old pods that run need those that are late. */
function areAllBroken({ trial }: DownMember): boolean {
  const { isNoneReady, awaitsOldPods } = outageOf(trial);
  return isNoneReady && !awaitsOldPods;
}
