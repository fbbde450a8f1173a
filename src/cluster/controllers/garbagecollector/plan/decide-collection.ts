// What happens to an object, given the state of its owners (SS-607, SS-608).
import type { OwnerReference } from '../../../../core/api/generated/types.ts';

/**
 * The state of an owner. `living`: it exists with the referenced UID. `absent`: it does not exist.
 * `waiting`: it is being deleted in the foreground. `unknown`: its kind is not served, so it cannot
 * be looked up.
 */
export type OwnerState = 'living' | 'absent' | 'waiting' | 'unknown';

export type CollectionDecision =
  | { readonly type: 'keep' }
  /** Remove the references with these uids. */
  | { readonly type: 'release'; readonly uids: readonly string[] }
  | {
      readonly type: 'delete';
      readonly propagation: 'Foreground' | 'Background' | 'Orphan';
      /** Breaks a possible cycle of foreground deletions, by clearing blockOwnerDeletion first. */
      readonly unblocks?: true;
    };

export const FOREGROUND_FINALIZER = 'foregroundDeletion';
export const ORPHAN_FINALIZER = 'orphan';

export interface CollectionInput {
  readonly owners: readonly { readonly reference: OwnerReference; readonly state: OwnerState }[];
  readonly hasDependents: boolean;
  /** True if one of the object's dependents is itself waiting for its dependents to be deleted. */
  readonly hasWaitingDependent: boolean;
  readonly finalizers: readonly string[];
}

export function decideCollection({
  owners,
  hasDependents,
  hasWaitingDependent,
  finalizers,
}: CollectionInput): CollectionDecision {
  const count = (state: OwnerState) => owners.filter((owner) => owner.state === state).length;
  if (owners.length === 0 || count('unknown') > 0) return { type: 'keep' };
  if (count('living') > 0) {
    const dead = owners.filter(({ state }) => state !== 'living');
    if (dead.length === 0) return { type: 'keep' };
    return { type: 'release', uids: dead.map(({ reference }) => reference.uid) };
  }
  if (count('waiting') > 0 && hasDependents) {
    return {
      type: 'delete',
      propagation: 'Foreground',
      ...(hasWaitingDependent ? { unblocks: true } : {}),
    };
  }
  if (finalizers.includes(ORPHAN_FINALIZER)) return { type: 'delete', propagation: 'Orphan' };
  const foreground = finalizers.includes(FOREGROUND_FINALIZER);
  return { type: 'delete', propagation: foreground ? 'Foreground' : 'Background' };
}
