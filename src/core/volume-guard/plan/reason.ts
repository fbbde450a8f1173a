// The reasons for which it is acceptable to lose a volume's contents. Every function that
// overwrites, empties or deletes a volume must take such a reason, and
// test/repository/volume-guard.test.ts finds code that does not.
import type { PersistentVolumeClaim } from '../../api/generated/types.ts';

declare const guarded: unique symbol;

/**
 * Proof that a volume is empty. Only this module creates such a value, after examining the volume
 * or for a PVC that has none.
 */
export interface EmptinessProof {
  readonly is: 'empty';
  readonly [guarded]: true;
}

export type LossReason =
  | EmptinessProof
  /** The volume holds only data that this operation has written. */
  | { readonly is: 'own-copy'; readonly of: string }
  | { readonly is: 'stored'; readonly at: string }
  /** `by` is the option, field or command with which the user has asked for this loss. */
  | { readonly is: 'asked'; readonly by: string };

/** A path in a helper pod. The scripts that write or delete files accept no other. */
export type WritablePath = string & { readonly [guarded]: true };

export const writable = (path: string, _reason: LossReason) => path as WritablePath;

/** Marks what is deleted outside the API client: a cluster's disks, or the operands of kubectl. */
export const discarded = <Target>(target: Target, _reason: LossReason) => target;

/**
 * Returns `owner` for use as a PVC's owner. This requires a reason, because the garbage collector
 * deletes the PVC when its owner is deleted.
 */
export const deletedWith = <Owner>(owner: Owner, _reason: LossReason) => owner;

/**
 * Returns the PersistentVolume spec that sets a reclaim policy. This requires a reason, because the
 * policy applies as soon as the volume's PVC is gone.
 */
export const reclaimedBy = (policy: string, _reason: LossReason) => ({
  persistentVolumeReclaimPolicy: policy,
});

/**
 * Returns proof of emptiness for a PVC without a volume. Undefined if the PVC is bound or names a
 * volume.
 */
export const emptinessIfUnbound = ({ spec }: PersistentVolumeClaim) =>
  spec?.volumeName ? undefined : ({ is: 'empty' } as EmptinessProof);

/**
 * The annotation that a new PVC has until its volume was verified to be empty. The value names the
 * PVC's creator.
 */
export const UNEXAMINED = 'ordinal.dev/unexamined';

export const isUnexamined = ({ metadata }: PersistentVolumeClaim) =>
  metadata.annotations?.[UNEXAMINED] !== undefined;

/**
 * True if the PVC's volume was requested from a provisioner. Such a volume may still be a reused
 * directory with old files.
 */
export const isProvisioned = ({ metadata }: PersistentVolumeClaim) =>
  Object.keys(metadata.annotations ?? {}).some((key) =>
    /^volume\.(beta\.)?kubernetes\.io\/storage-provisioner$/.test(key),
  );

/** On a PVC or a volume whose counterpart was chosen by Kubernetes, and not by the user. */
export const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';
