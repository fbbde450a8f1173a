// Gives a member new, empty volumes, either on request or, with `memberReplacement`, when its
// volume is lost (OS-413, OS-414). All of the member's PVCs are annotated before the first is
// deleted, so the annotations alone record the progress.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import { quorumSize } from '../../../../core/api/meta/share.ts';
import { claimNames } from '../../../../core/api/ordinal/members.ts';
import { listedOrdinals } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { isSurgeMember } from '../../../../core/api/ordinal/pod-identity.ts';
import { REPLACE_VOLUME_ANNOTATION } from '../../../../core/api/storage/lost-volume.ts';
import { hasStarted } from '../../../../core/workload/plan/pod-health.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import type { Member } from '../member.ts';
import { deletionOrHookAction } from '../membership/hooks.ts';
import { startedMembersOf } from '../membership/started-members.ts';
import type { Action, Snapshot } from '../snapshot.ts';
import { isStable } from './stable-members.ts';

/**
 * The polling interval for lost volumes, because the deletion of a node does not trigger a sync.
 */
const POLL_MS = 10_000;

export const isToBeReplaced = ({ metadata }: PersistentVolumeClaim) =>
  metadata.annotations?.[REPLACE_VOLUME_ANNOTATION] === 'true';

/**
 * Marks a PVC that the controller annotated for replacement because the user annotated another PVC
 * of the same member.
 */
const REPLACED_WITH = 'apps.ordinal.dev/replaced-with';

const follows = ({ metadata }: PersistentVolumeClaim) =>
  metadata.annotations?.[REPLACED_WITH] !== undefined;

const isReplacementRequested = (claim: PersistentVolumeClaim) =>
  isToBeReplaced(claim) && !follows(claim);

export type VolumeReplacementStep =
  | { readonly step: 'held' }
  | { readonly step: 'prepare' | 'delete'; readonly actions: readonly Action[] };

const claimsIn = ({ set, claim }: Snapshot, { ordinal }: Member) =>
  claimNames(set, ordinal).flatMap((name) => claim(name) ?? []);

const works = ({ pod, isDeleting }: Member) => !!pod && !isDeleting && isRunningReady(pod);

function lostForMs(snapshot: Snapshot, member: Member): number {
  const times = claimsIn(snapshot, member).map(
    (claim) => snapshot.lostForMs?.get(uidOf(claim)) ?? -1,
  );
  return Math.max(-1, ...times);
}

function isDue(snapshot: Snapshot, member: Member): boolean {
  if (claimsIn(snapshot, member).some(isToBeReplaced)) return true;
  const policy = snapshot.set.spec?.memberReplacement;
  return !!policy && lostForMs(snapshot, member) >= policy.afterSeconds * 1000;
}

function hasBegun(snapshot: Snapshot, member: Member): boolean {
  const claims = claimsIn(snapshot, member);
  // A missing PVC shows that the replacement has begun only if the member is down. A working member
  // can lack a PVC only because a claim template was added.
  const isShort = !works(member) && claims.length < claimNames(snapshot.set, member.ordinal).length;
  const isMarked = claims.length > 0 && claims.every(isToBeReplaced);
  return isMarked && (isShort || claims.some(isTerminating));
}

/** An extra member of an update has no vote until it has run, which a lost volume prevents. */
function lacksVote({ set }: Snapshot, { pod, ordinal }: Member): boolean {
  if (!pod || !isSurgeMember(pod) || hasStarted(pod)) return false;
  return !startedMembersOf(set).has(ordinal) && !listedOrdinals(set.status?.members).has(ordinal);
}

/**
 * True if the member's replacement may begin. Enough other members must have the data, and a member
 * that was replaced earlier blocks the next one until it has stayed ready.
 */
function mayBegin(snapshot: Snapshot, member: Member, members: readonly Member[]): boolean {
  const { set, revisions } = snapshot;
  const voters =
    (set.spec?.replicas ?? 1) - members.filter((other) => lacksVote(snapshot, other)).length;
  const others = members.filter((other) => other !== member);
  const needed = Math.max(quorumSize(set.spec?.minAvailable ?? 'Majority', voters), 1);
  const hasData = (other: Member) => isStable(snapshot, other);
  if (others.filter(hasData).length < needed) return false;
  const isFirst = (other: Member) => isDue(snapshot, other) && other.ordinal < member.ordinal;
  if (works(member)) {
    const isUpdated = nameOf(revisions.current) === nameOf(revisions.update);
    return isUpdated && others.every((other) => hasData(other) && !isFirst(other));
  }
  const isWaiting = (other: Member) =>
    (isDue(snapshot, other) || lostForMs(snapshot, other) >= 0) &&
    !isFirst(other) &&
    !hasBegun(snapshot, other);
  return others.every((other) => hasData(other) || isWaiting(other));
}

/** Undefined unless the member is to be replaced. */
export function volumeReplacementStepOf(
  snapshot: Snapshot,
  member: Member,
  members: readonly Member[],
): VolumeReplacementStep | undefined {
  const { kind, spec } = snapshot.set;
  if (kind !== 'OrdinalSet' || spec?.clusters || !isDue(snapshot, member)) return undefined;
  const { pod, podName } = member;
  const claims = claimsIn(snapshot, member);
  const asked = claims.find(isReplacementRequested);
  const isDeleting = claims.some((claim) => isToBeReplaced(claim) && isTerminating(claim));
  if (!asked && claims.some(follows) && !isDeleting && !hasBegun(snapshot, member)) {
    return annotating(podName, claims.filter(follows).map(withdrawn));
  }
  if (!hasBegun(snapshot, member) && !mayBegin(snapshot, member, members)) return { step: 'held' };
  const update = claims
    .filter((claim) => !isToBeReplaced(claim))
    .map((claim) => annotated(claim, asked));
  if (update.length > 0) return annotating(podName, update);
  if (pod && works(member))
    return { step: 'prepare', actions: [deletionOrHookAction(snapshot, pod, 'update')] };
  const actions = claims
    .filter((claim) => !isTerminating(claim))
    .map((claim): Action => ({ type: 'delete-claim', claim }));
  if (pod && !member.isDeleting) {
    actions.push({ type: 'delete-pod', name: podName, uid: uidOf(pod), why: 'terminal' });
  }
  return { step: 'delete', actions };
}

function annotating(
  podName: string,
  update: readonly PersistentVolumeClaim[],
): VolumeReplacementStep {
  const claims = { podName, update, create: [], terminating: [], conflicting: [] };
  return { step: 'prepare', actions: [{ type: 'update-claims', claims }] };
}

function annotated(
  claim: PersistentVolumeClaim,
  asked?: PersistentVolumeClaim,
): PersistentVolumeClaim {
  const cause = asked && { [REPLACED_WITH]: nameOf(asked) };
  const annotations = {
    ...claim.metadata.annotations,
    [REPLACE_VOLUME_ANNOTATION]: 'true',
    ...cause,
  };
  return { ...claim, metadata: { ...claim.metadata, annotations } };
}

/**
 * Returns the PVC without the replacement annotations that the set added. This is used when the
 * user withdraws the request before anything was deleted.
 */
function withdrawn(claim: PersistentVolumeClaim): PersistentVolumeClaim {
  const {
    [REPLACE_VOLUME_ANNOTATION]: _,
    [REPLACED_WITH]: __,
    ...annotations
  } = claim.metadata.annotations ?? {};
  return { ...claim, metadata: { ...claim.metadata, annotations } };
}

/** The pods whose volumes may be lost, if that matters to the set (OS-210, OS-341, OS-414). */
export function podsToCheckForLoss({ set, pods }: Pick<Snapshot, 'set' | 'pods'>): readonly Pod[] {
  if (set.spec?.memberReplacement) return pods.filter(({ spec }) => !spec?.nodeName);
  if (!set.status?.stop && !set.status?.rollout) return [];
  return pods.filter(
    ({ status }) => findCondition(status?.conditions, 'PodScheduled')?.reason === 'Unschedulable',
  );
}

/** When the set has to look at the volumes of its pending pods again. */
export function replacementDueMs(snapshot: Snapshot): number | undefined {
  return podsToCheckForLoss(snapshot).length > 0 ? snapshot.nowMs + POLL_MS : undefined;
}
