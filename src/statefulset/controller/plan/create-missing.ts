// Step 1: every member gets its pod, in order (SS-306 … SS-315, SS-320 … SS-327).
import type { Pod } from '../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { isPending, isTerminal } from '../../../core/workload/plan/pod-state.ts';
import {
  claimChanges,
  claimsMatchPolicy,
  claimsOf,
  isSettled,
  staleClaim,
} from './claim-changes.ts';
import { storageMatches, volumesWithClaims } from './claims.ts';
import { withGuard } from './fencing/fence.ts';
import type { FoundMembers } from './find-members.ts';
import { identityMatches, ordinalOf, setIdentity } from './identity.ts';
import type { Member, MemberDecision } from './member.ts';
import { isLeaving } from './membership/hooks.ts';
import { joinCall, planJoining } from './membership/join.ts';
import { leaveFailure, withLeavingMark } from './membership/leave.ts';
import { planLeaving } from './membership/wanted-again.ts';
import { buildPod, revisionForNewPod } from './new-pod.ts';
import { isMonotonic, orderOf } from './ordinals.ts';
import { mayPass, type Spread } from './rollout/spread.ts';
import type { Action, Snapshot, Stage, Step, Task, Wait } from './snapshot.ts';
import { restartsToGrow } from './volumes/growth.ts';
import { keepsOldVolume, migrationOf, planMigration } from './volumes/migration.ts';
import { nextProofMs } from './volumes/proven.ts';
import { replacementOf } from './volumes/replacement.ts';
import { replaceUnbound } from './volumes/unbound-claims.ts';
import {
  claimObject,
  isOfHealth,
  memberBlocker,
  ownWait,
  podObject,
  podWait,
  targetOf,
  unboundWaits,
  waitsOfRuns,
  type Blocker,
} from './waits/waits.ts';

export interface Creation extends Step {
  /** In monotonic mode (OrderedReady), what blocks the later steps. */
  readonly blocker: Blocker | undefined;
  /** The member that blocks the later steps, if the only cause is that its pod is unhealthy. */
  readonly unhealthy?: Member | undefined;
}

/**
 * The maximum number of pods that one plan creates, because each is built in memory. The next sync
 * plans the rest (OS-107).
 */
const CREATIONS_MAX = 5000;

export function createMissing(snapshot: Snapshot, found: FoundMembers): Creation {
  const { members, idle } = found;
  const monotonic = isMonotonic(snapshot.set);
  const tasks: Task[] = [];
  const waits: Wait[] = [];
  const stages: Stage[] = [{ step: 'replicas', order: orderOf(snapshot.set), tasks }];
  let creations = 0;
  let holder: Blocker | undefined;
  let awaitsProof = false;
  const dueAtMs = () => (awaitsProof ? nextProofMs(snapshot, members) : undefined);
  for (
    let index = idle.nextToExamine(0);
    index < members.length;
    index = idle.nextToExamine(index + 1)
  ) {
    const member = members[index] as Member;
    if (!member.pod && creations >= CREATIONS_MAX) continue;
    const replacement = replacementOf(snapshot, member, members);
    if (replacement?.step === 'held')
      waits.push(ownWait('ReplacementHeld', podObject(member.podName)));
    const { actions, stop, wait, holdsLaterSteps }: MemberDecision =
      replacement && replacement.step !== 'held'
        ? { ...replacement, stop: true, wait: ownWait('MemberReplaced', podObject(member.podName)) }
        : planMember(snapshot, member, found);
    if (actions[0]?.type === 'create-pod') creations++;
    if (replacement || (member.isSettled && keepsOldVolume(snapshot, member))) awaitsProof = true;
    else if (member.isSettled && actions.length === 0 && !wait) idle.noteIdle(index);
    if (actions.length > 0) tasks.push({ ordinal: member.ordinal, actions });
    if (wait) waits.push(wait, ...claimWaits(snapshot, member));
    if (holdsLaterSteps && monotonic) holder ??= memberBlocker(member, wait);
    if (!stop || !monotonic) continue;
    const blocker = memberBlocker(member, wait);
    tasks.push(...tasksBehind(snapshot, found, member));
    waits.push(...waitsBehind(snapshot, found, { index, blocker }));
    const unhealthy = !holder && wait && isOfHealth(wait) ? member : undefined;
    return { stages, waits, blocker, unhealthy, dueAtMs: dueAtMs() };
  }
  return { stages, waits, blocker: holder, dueAtMs: dueAtMs() };
}

const NOTHING: MemberDecision = { actions: [], stop: false, wait: undefined };

/**
 * Plans the actions for one member. In burst mode (Parallel), the caller ignores the result's
 * `stop`.
 */
function planMember(
  snapshot: Snapshot,
  member: Member,
  { members, spread }: FoundMembers,
): MemberDecision {
  const { pod } = member;
  const isRepaired = spread?.repaired.has(member.ordinal) === true;
  // A rollout may replace a leaving pod only after its `leave` hook has failed, because the hook
  // may run for hours while the member is unready.
  const mayInterrupt = pod && isRepaired && leaveFailure(pod) !== undefined;
  const leaving =
    pod && isLeaving(snapshot.set, pod) && !mayInterrupt && planLeaving(snapshot, pod, members);
  if (leaving) return leaving;
  const migration = pod && member.unavailable ? undefined : migrationOf(snapshot, member);
  if (migration) return planMigration(member, migration);
  const replaced = replaceUnbound(snapshot, member);
  if (replaced.length > 0)
    return { actions: replaced, stop: true, wait: pod && podWait(snapshot, pod) };
  if (!pod) return planMissing(snapshot, member, spread);
  const join = joinCall(snapshot, pod);
  const isDone = member.isSettled && claimsMatchPolicy(snapshot, member.ordinal, pod);
  if (isDone && !join) return NOTHING;
  const wait = podWait(snapshot, pod);
  if (isTerminal(pod)) return { ...planTerminal(pod), wait };
  if (isRepaired || restartsToGrow(snapshot, member)) return { ...deletion(pod, 'update'), wait };
  if (join) return planJoining(snapshot, pod, join);
  const actions: Action[] = [];
  if (isPending(pod)) {
    const claims = claimChanges(snapshot, member.ordinal, pod);
    if (!isSettled(claims)) actions.push({ type: 'repair-claims', claims });
  }
  if (isMonotonic(snapshot.set) && wait) return { actions, stop: true, wait };
  const repair = planRepair(snapshot, member, pod);
  if (repair) actions.push(repair);
  if (actions.length === 0 && !wait) return NOTHING;
  return { actions, stop: false, wait };
}

/**
 * SS-306: deletes a terminal pod. A later sync creates the replacement, after the pod object is
 * gone.
 */
function planTerminal(pod: Pod): Omit<MemberDecision, 'wait'> {
  if (isTerminating(pod)) return { actions: [], stop: true };
  return deletion(pod, 'terminal');
}

function deletion(pod: Pod, why: 'terminal' | 'update'): Omit<MemberDecision, 'wait'> {
  return { actions: [{ type: 'delete-pod', name: nameOf(pod), uid: uidOf(pod), why }], stop: true };
}

/** SS-258, SS-308: a missing member gets its claims and its pod, but not while a claim is stale. */
function planMissing(
  snapshot: Snapshot,
  member: Member,
  spread: Spread | undefined,
): MemberDecision {
  const stale = staleClaim(snapshot, member);
  if (stale)
    return { actions: [], stop: true, wait: claimWait(member, 'ClaimStale', nameOf(stale)) };
  const claims = claimChanges(snapshot, member.ordinal, undefined);
  const revision =
    spread?.kept.get(member.ordinal) ??
    revisionForNewPod(snapshot.set, member.ordinal, snapshot.revisions);
  const built = withLeavingMark(snapshot, buildPod(snapshot.set, member.ordinal, revision));
  const pod = withGuard(snapshot, built);
  const [terminating] = claims.terminating;
  return {
    actions: [{ type: 'create-pod', pod, claims }],
    stop: isMonotonic(snapshot.set),
    wait:
      terminating === undefined ? undefined : claimWait(member, 'ClaimTerminating', terminating),
  };
}

function claimWait(member: Member, gate: 'ClaimStale' | 'ClaimTerminating', claim: string): Wait {
  const waitsFor = targetOf(gate, claimObject(claim));
  return { object: podObject(member.podName), gate, waitsFor, sinceMs: undefined };
}

/**
 * SS-313: plans a single update that repairs the pod's identity, its storage and the owners of its
 * PVCs. Returns undefined if they all match.
 */
function planRepair(snapshot: Snapshot, member: Member, pod: Pod): Action | undefined {
  const { set } = snapshot;
  const storage = set.kind === 'OrdinalSet' || storageMatches(set, pod, member.ordinal);
  const settled = identityMatches(set, pod) && storage;
  if (settled && claimsMatchPolicy(snapshot, member.ordinal, pod)) return undefined;
  const claims = claimChanges(snapshot, member.ordinal, pod);
  // For a pod that is not Pending, missing PVCs are created only if the pod's volumes do not match
  // the claim templates (SS-213).
  const create = storage ? [] : claims.create;
  const terminating = storage ? [] : claims.terminating;
  const repaired = repairPod(set, pod);
  return { type: 'update-pod', pod: repaired, claims: { ...claims, create, terminating } };
}

/** The pod, or a copy of it, with identity and storage as they should be (SS-118, SS-215). */
export function repairPod(set: AnySet, pod: Pod): Pod {
  const ordinal = ordinalOf(pod);
  const identity = identityMatches(set, pod);
  const storage = set.kind === 'OrdinalSet' || storageMatches(set, pod, ordinal);
  if (identity && storage) return pod;
  const repaired: Pod = { ...pod, metadata: { ...pod.metadata } };
  if (!identity) setIdentity(set, repaired);
  if (!storage && repaired.spec) {
    const volumes = volumesWithClaims(set, ordinal, repaired.spec.volumes ?? []);
    repaired.spec = { ...repaired.spec, volumes };
  }
  return repaired;
}

/**
 * OS-335: the tasks that an OrdinalSet still runs during a rollout for the unavailable members
 * whose ordinals are above `blocker`.
 */
function tasksBehind(snapshot: Snapshot, found: FoundMembers, blocker: Member): Task[] {
  const { spread, unavailable } = found;
  if (!spread) return [];
  return unavailable
    .filter(
      (member) =>
        member.ordinal > blocker.ordinal && mayPass(snapshot, member, { blocker, spread }),
    )
    .filter((member) => !replacementOf(snapshot, member, found.members))
    .map((member) => ({
      ordinal: member.ordinal,
      actions: planMember(snapshot, member, found).actions,
    }))
    .filter(({ actions }) => actions.length > 0);
}

/** Builds the waits of the members whose ordinals are above the member that blocks the sync. */
function waitsBehind(
  snapshot: Snapshot,
  { members }: FoundMembers,
  { index, blocker }: { index: number; blocker: Blocker },
): Wait[] {
  const open: number[] = [];
  for (let at = index + 1; at < members.length; at++) if (!members[at]?.isSettled) open.push(at);
  const missing = open.filter((at) => members[at]?.pod === undefined);
  const waits = waitsOfRuns({ members }, missing, { gate: 'EarlierSlot', blocker });
  for (const at of open) {
    const member = members[at] as Member;
    const wait = member.pod && podWait(snapshot, member.pod);
    if (wait) waits.push(wait, ...claimWaits(snapshot, member));
  }
  return waits;
}

function claimWaits(snapshot: Snapshot, { pod, ordinal }: Member): readonly Wait[] {
  return pod && isPending(pod) ? unboundWaits(claimsOf(snapshot, ordinal)) : [];
}
