// Why the contents of a volume may be lost. Whatever writes into a volume, empties one or has one
// deleted takes one of these reasons; test/volume-guard.test.ts finds code that does not.
import type { PersistentVolumeClaim } from '../../api/generated/types.ts';

declare const guarded: unique symbol;

/** Only this module can make one, from a look at the volume or from a PVC that has none. */
export interface SeenEmpty {
  readonly is: 'empty';
  readonly [guarded]: true;
}

export type LossReason =
  | SeenEmpty
  /** It holds only what this operation has put there. */
  | { readonly is: 'own-copy'; readonly of: string }
  | { readonly is: 'stored'; readonly at: string }
  /** `by` is the option, field or command with which the user has asked for this loss. */
  | { readonly is: 'asked'; readonly by: string };

/** A path in a helper pod. The scripts that write or delete files accept no other. */
export type WritablePath = string & { readonly [guarded]: true };

export const writable = (path: string, _reason: LossReason) => path as WritablePath;

/** Marks what is deleted outside the API client: a cluster's disks, or the operands of kubectl. */
export const discarded = <Target>(target: Target, _reason: LossReason) => target;

/** An owner of a PVC is a deferred deletion: the garbage collector deletes the PVC with it. */
export const deletedWith = <Owner>(owner: Owner, _reason: LossReason) => owner;

/** The spec with which a volume is reclaimed as soon as it has no PVC. */
export const reclaimedBy = (policy: string, _reason: LossReason) => ({
  persistentVolumeReclaimPolicy: policy,
});

/** Undefined if the PVC has a volume, or names one. */
export const neverBound = ({ spec }: PersistentVolumeClaim) =>
  spec?.volumeName ? undefined : ({ is: 'empty' } as SeenEmpty);

/** On a new PVC until its volume was seen to be empty. The value names who has created it. */
export const UNEXAMINED = 'ordinal.dev/unexamined';

export const isUnexamined = ({ metadata }: PersistentVolumeClaim) =>
  metadata.annotations?.[UNEXAMINED] !== undefined;

/** A provisioner was asked for its volume. That may still be a folder with old files. */
export const isProvisioned = ({ metadata }: PersistentVolumeClaim) =>
  Object.keys(metadata.annotations ?? {}).some((key) =>
    /^volume\.(beta\.)?kubernetes\.io\/storage-provisioner$/.test(key),
  );

/** On a PVC or a volume whose counterpart was chosen by Kubernetes, and not by the user. */
export const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';
