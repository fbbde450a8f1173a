// Classifies PVCs for a restore. Every kind of restore decides by this one classification.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { uidOf, isTerminating } from '../../../../core/api/meta/object.ts';
import { dataOriginOf } from '../../../../core/api/ordinal/data-origin.ts';
import {
  restoredFromOf,
  RESTORED_FROM,
  isPartlyRestored,
  hasKeptData,
  INCOMPLETE_RESTORE_ANNOTATION,
} from '../../../../core/api/ordinal/restore-marks.ts';
import {
  emptinessIfUnbound,
  isUnexamined,
  isProvisioned,
} from '../../../../core/volume-guard/plan/reason.ts';
import { REPLACED_DATA } from '../../plan/restore-record.ts';

export interface ClaimFacts {
  readonly live: PersistentVolumeClaim | undefined;
  /** The Job of a restore owns the PVC, or that Job's pod is about to look at it. */
  readonly isBeingFilled: boolean;
  /** A pod that has the PVC and a node, other than a helper pod. */
  readonly user: string | undefined;
  /**
   * The PVC of this name was seen to have no data, and its workloads have been blocked ever since.
   */
  readonly isKnownUnused: boolean;
  /** The PVC's volume, or that volume's only node, no longer exists. */
  readonly isVolumeLost?: boolean;
}

/** Why a PVC is created again: it has never had the application's data, or cannot be mounted. */
export type ClaimRecreationReason = 'empty' | 'lost';

interface Treatment {
  /** What a restore of the missing PVCs does. */
  readonly step: 'fill' | 'wait' | 'nothing' | 'refuse';
  /**
   * Why the PVC has to be recreated. If absent, a restore in place stores the PVC's data and then
   * overwrites it.
   */
  readonly loss?: ClaimRecreationReason;
}

const TREATMENTS = {
  missing: { step: 'fill', loss: 'empty' },
  /**
   * The PVC was created during a restore, and nothing has run on it. Its volume may have old files.
   */
  unused: { step: 'fill', loss: 'empty' },
  filling: { step: 'wait', loss: 'empty' },
  /** The PVC existed before the restore, and has no volume yet. */
  unbound: { step: 'refuse', loss: 'empty' },
  /** The PVC is Terminating, and no pod holds it. */
  vanishing: { step: 'wait', loss: 'lost' },
  /** The PVC is Terminating, and has its data until its pod stops. */
  terminating: { step: 'refuse', loss: 'lost' },
  lost: { step: 'refuse', loss: 'lost' },
  /** A restore in place has begun to overwrite the PVC. */
  incomplete: { step: 'refuse' },
  /** A restore has written this very PVC from this backup. */
  restored: { step: 'nothing' },
  /** A restore has found data in the PVC's own volume, and has kept that data. */
  kept: { step: 'nothing' },
  data: { step: 'refuse' },
} as const satisfies Record<string, Treatment>;

export type ClaimState = keyof typeof TREATMENTS;

export const treatmentOf = (state: ClaimState): Treatment => TREATMENTS[state];

export function claimState(facts: ClaimFacts, backup: string): ClaimState {
  const { live, isBeingFilled, user, isKnownUnused, isVolumeLost } = facts;
  if (!live) return 'missing';
  const hasData = restoredFromOf(live) !== undefined || hasKeptData(live);
  if (isTerminating(live) && user) return 'terminating';
  if (isBeingFilled && !hasData) return 'filling';
  if (isTerminating(live)) return 'vanishing';
  if (isVolumeLost || live.status?.phase === 'Lost') return 'lost';
  if (live.metadata.annotations?.[INCOMPLETE_RESTORE_ANNOTATION] !== undefined) return 'incomplete';
  if (hasKeptData(live)) return 'kept';
  if (hasData) return restoredFromOf(live) === backup ? 'restored' : 'data';
  const isNew = !!emptinessIfUnbound(live) || isProvisioned(live) || isPartlyRestored(live);
  if (!user && (isUnexamined(live) || (isKnownUnused && isNew))) return 'unused';
  return emptinessIfUnbound(live) ? 'unbound' : 'data';
}

export interface ClassifiedClaim {
  /** The PVC as it is in the backup. */
  readonly stored: PersistentVolumeClaim;
  readonly live: PersistentVolumeClaim | undefined;
  readonly state: ClaimState;
}

export interface ClassifiedMember {
  /** The set currently runs this member. */
  readonly isActive: boolean;
  readonly volumes: readonly ClassifiedClaim[];
  /** The backup that an earlier run was restoring when it left this member's volumes incomplete. */
  readonly unfinished: string | undefined;
}

const lossOf = ({ state }: ClassifiedClaim) => treatmentOf(state).loss;

/**
 * Returns the members whose missing PVCs can be restored while the other members keep their data.
 * Empty if a PVC of the set is lost or incomplete, or if all existing data is on new volumes.
 */
export function membersWithMissingClaims<Member extends ClassifiedMember>(
  all: readonly Member[],
  backup: string,
): Member[] {
  const volumes = all.flatMap((member) => member.volumes);
  if (volumes.some((claim) => lossOf(claim) === 'lost' || claim.state === 'incomplete')) return [];
  const withOwnData = volumes.filter(({ state }) => state === 'data');
  // Members that have started on new, empty volumes would replicate their empty state to the
  // restored members.
  const isNew = ({ live, stored }: ClassifiedClaim) =>
    !!live &&
    !dataOriginOf(live).claims.includes(uidOf(stored)) &&
    !live.metadata.annotations?.[RESTORED_FROM];
  if (withOwnData.length > 0 && withOwnData.every(isNew)) return [];
  const isEmpty = (member: Member) => member.volumes.some(lossOf);
  const isStopped = (member: Member) =>
    member.unfinished === backup &&
    member.volumes.some(({ state }) => treatmentOf(state).step === 'nothing');
  const isUrgent = (member: Member) =>
    isStopped(member) || (isEmpty(member) && (withOwnData.length > 0 || member.isActive));
  return all.some(isUrgent) ? all.filter((member) => isEmpty(member) || isStopped(member)) : [];
}

/**
 * True if the member has data that no run has stored yet. Data that an earlier run began to replace
 * counts as stored, unless the member has run again since.
 */
export function hasUnsavedData(
  { unfinished, volumes }: ClassifiedMember,
  isRunning: boolean,
): boolean {
  const isOfEarlierRun = ({ live, state }: ClassifiedClaim) =>
    state === 'incomplete' ||
    (!!live && !!restoredFromOf(live)) ||
    live?.metadata.annotations?.[REPLACED_DATA] !== undefined;
  return volumes.some(
    (claim) => !lossOf(claim) && (!unfinished || isRunning || !isOfEarlierRun(claim)),
  );
}

/** Returns the PVCs in `expected` that have since been deleted or replaced. */
export function deletedOrReplacedClaims(
  expected: readonly PersistentVolumeClaim[],
  live: readonly PersistentVolumeClaim[],
) {
  const uids = new Set(live.filter((claim) => !isTerminating(claim)).map(uidOf));
  return expected.filter((claim) => !uids.has(uidOf(claim)));
}
