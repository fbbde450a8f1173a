// Step 4, for OrdinalSets only: expands PVCs that request less than their template (OS-401).
import {
  isFileSystemResizePending,
  isSmallerSize,
  requestedSizeOf,
  statusCapacityOf,
  withRequestedSize,
} from '../../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { claimName } from '../../../../core/api/ordinal/members.ts';
import { memberClaims } from '../../../../core/api/ordinal/overrides.ts';
import { isInUpdateRange } from '../../../../core/api/ordinal/update-reach.ts';
import { isBroken } from '../../../../core/workload/plan/pod-health.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { isLeftByMigration } from '../claims.ts';
import type { Member } from '../member.ts';
import type { Action, Snapshot, MemberTask, Wait } from '../snapshot.ts';
import { claimWaitKey, waitTargetOf } from '../waits/waits.ts';
import { awaitsRestart, nextRestartMs } from './held-growth.ts';

export interface ExpansionPlan {
  readonly tasks: MemberTask[];
  /** One wait for each PVC whose capacity is below its request. */
  readonly waits: Wait[];
  /** False if the expansion waits only for pods that the update does not reach. */
  readonly isUnderWay: boolean;
  /** When to recheck even without an event. */
  readonly dueAtMs?: number | undefined;
}

const NONE: ExpansionPlan = { tasks: [], waits: [], isUnderWay: false };

/**
 * In an ordered set, an expansion starts when the previous one is done or only needs its pod to
 * restart. An unhealthy member's volume is expanded immediately, because it may be full.
 */
export function planGrowth(
  snapshot: Snapshot,
  members: readonly Member[],
  isOrdered: boolean,
): ExpansionPlan {
  const { set } = snapshot;
  if (set.kind !== 'OrdinalSet' || !set.spec?.volumeClaimTemplates?.length) return NONE;
  const growth: Pick<ExpansionPlan, 'tasks' | 'waits'> = { tasks: [], waits: [] };
  let isUnderWay = false;
  let isHeldUp = false;
  let dueAtMs = Infinity;
  for (const member of members) {
    const { ordinal, podName, pod } = member;
    const claims = claimsToExpand(snapshot, member);
    const small = claims.filter(({ found, wanted }) =>
      isSmallerSize(requestedSizeOf(found), wanted),
    );
    const growing = claims.filter(({ found }) =>
      isSmallerSize(statusCapacityOf(found), requestedSizeOf(found)),
    );
    const awaited = new Map(growing.map(({ found }) => [nameOf(found), found]));
    if (small.length > 0 && (!isHeldUp || member.unavailable)) {
      const update = small.map(({ found, wanted }) => withRequestedSize(found, wanted));
      growth.tasks.push({ ordinal, actions: [growthOf(podName, update)] });
      // Only the events of an awaited PVC wake the set, so these count as awaited from now on.
      for (const claim of update) awaited.set(nameOf(claim), claim);
    }
    growth.waits.push(...[...awaited.values()].map(growthWait));
    if (pod) dueAtMs = Math.min(dueAtMs, nextRestartMs(snapshot, pod, ordinal) ?? Infinity);
    const isBusy =
      small.length > 0 || growing.some(({ found }) => !isFileSystemResizePending(found));
    isHeldUp ||= isOrdered && isBusy;
    // A member that needs a restart to finish its expansion is counted as part of the update
    // instead.
    const isHeld = pod !== undefined && awaitsRestart(snapshot, pod, ordinal);
    isUnderWay ||= isBusy || (growing.length > 0 && !isHeld);
  }
  return { ...growth, isUnderWay, ...(dueAtMs === Infinity ? {} : { dueAtMs }) };
}

/**
 * The member's bound PVCs, without those that a migration leaves (OS-404). A broken member does not
 * migrate, and may need the space to recover.
 */
function claimsToExpand({ set, claim, nowMs }: Snapshot, { ordinal, pod, isDeleting }: Member) {
  const mayMigrate = !pod || isDeleting || !isBroken(pod, nowMs);
  return memberClaims(set, ordinal).flatMap((template) => {
    const found = claim(claimName(nameOf(template), set, ordinal));
    if (found?.status?.phase !== 'Bound') return [];
    if (mayMigrate && isLeftByMigration(set, found, template)) return [];
    return [{ found, wanted: requestedSizeOf(template) }];
  });
}

function growthOf(podName: string, update: readonly PersistentVolumeClaim[]): Action {
  return {
    type: 'grow-claims',
    claims: { podName, update, create: [], terminating: [], conflicting: [] },
  };
}

function growthWait(claim: PersistentVolumeClaim): Wait {
  const object = claimWaitKey(nameOf(claim));
  const waitsFor = waitTargetOf('VolumeGrows', object, requestedSizeOf(claim));
  return { object, gate: 'VolumeGrows', waitsFor, sinceMs: undefined };
}

/**
 * OS-410: true if the member is restarted immediately to finish an expansion, because it is already
 * down, perhaps with a full volume.
 */
export function restartsForExpansion(
  snapshot: Snapshot,
  { pod, ordinal, isDeleting }: Member,
): boolean {
  if (!pod || isDeleting || !awaitsRestart(snapshot, pod, ordinal)) return false;
  return !isRunningReady(pod) && isInUpdateRange(snapshot.set, ordinal);
}
