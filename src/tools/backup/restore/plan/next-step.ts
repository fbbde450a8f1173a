// What the restore of some PVCs does next. Flux, Argo CD or an operator may create or delete any of
// them between two requests, so each step is decided from what the cluster shows at that moment.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import { isPartlyRestored, restoredFromOf } from '../../../../core/api/ordinal/restore-marks.ts';

export interface ClaimFacts {
  readonly live: PersistentVolumeClaim | undefined;
  /** The Job of a running restore owns it. */
  readonly isBeingFilled: boolean;
  /** A pod that has the PVC and a node, other than a helper pod. */
  readonly user: string | undefined;
  /** A PVC of this name had no data at a time since which its workloads have been blocked. */
  readonly isKnownUnused: boolean;
}

/**
 * - `restored`: a restore has written this very PVC from this backup.
 * - `busy`: it will soon be restored or gone.
 * - `replaceable`: somebody has created it during the restore, and nothing has run on it.
 * - `foreign`: it may hold data, so it is never touched.
 */
export type ClaimState = 'restored' | 'missing' | 'busy' | 'replaceable' | 'foreign';

export function claimState(facts: ClaimFacts, backup: string): ClaimState {
  const { live, isBeingFilled, user, isKnownUnused } = facts;
  if (!live) return 'missing';
  if (isTerminating(live)) return user ? 'foreign' : 'busy';
  if (restoredFromOf(live) === backup) return 'restored';
  if (isBeingFilled) return 'busy';
  return isKnownUnused && !user && hasNoOwnData(live) ? 'replaceable' : 'foreign';
}

/** A PVC can also be bound to a volume that existed before, and that has data. */
export function hasNoOwnData(claim: PersistentVolumeClaim): boolean {
  if (restoredFromOf(claim) !== undefined) return false;
  const isProvisioned = Object.keys(claim.metadata.annotations ?? {}).some((key) =>
    /^volume\.(beta\.)?kubernetes\.io\/storage-provisioner$/.test(key),
  );
  return !claim.spec?.volumeName || isProvisioned || isPartlyRestored(claim);
}

export interface ClaimProgress extends ClaimFacts {
  readonly name: string;
  /** No pod of its workloads can start. */
  readonly isBlocked: boolean;
  /** How often this run has filled a PVC of this name. */
  readonly fills: number;
}

export type Step =
  | { readonly do: 'refuse' | 'give-up' | 'block' | 'wait' | 'fill'; readonly claims: string[] }
  | { readonly do: 'nothing' };

/** Whatever deletes a restored PVC this often will keep doing so. */
const FILLS_MAX = 3;

export function nextStep(claims: readonly ClaimProgress[], backup: string): Step {
  const left = claims.filter((claim) => claimState(claim, backup) !== 'restored');
  const step = (
    action: Exclude<Step['do'], 'nothing'>,
    test: (claim: ClaimProgress) => boolean,
  ) => {
    const names = left.filter(test).map(({ name }) => name);
    return names.length > 0 ? { do: action, claims: names } : undefined;
  };
  return (
    step('refuse', (claim) => claimState(claim, backup) === 'foreign') ??
    step('give-up', ({ fills }) => fills >= FILLS_MAX) ??
    step('block', ({ isBlocked }) => !isBlocked) ??
    step('wait', (claim) => claimState(claim, backup) === 'busy') ??
    step('fill', () => true) ?? { do: 'nothing' }
  );
}
