// What an upgrade or a rollback does to one object, and why.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { BlockedExpansion } from './growth.ts';
import type { Rejection, ThreeWayMergeInput } from './merged-update.ts';

/**
 * What happens to an object. `replace` deletes it and creates an empty one of the same name.
 * `leave` keeps an object that the deployer does not manage, or no longer manages. `skip` means
 * that the new version contains the object, but it does not get created.
 */
export type ObjectAction = 'create' | 'update' | 'replace' | 'delete' | 'leave' | 'skip';

export type OutcomeCause =
  /** The deployer no longer finds it among the objects that it manages. */
  | {
      readonly is: 'removed';
      /**
       * Describes the deletion if several deployers are involved. It is a clause that ends with
       * "deletes it".
       */
      readonly text?: string;
      /** As in `DeletionOutcome`. */
      readonly condition?: string | undefined;
    }
  /**
   * The tool `by` deletes and recreates the object. If there is no `rejection`, it does so on every
   * sync.
   */
  | {
      readonly is: 'forced';
      readonly by: string;
      readonly setting: string;
      readonly rejection: Rejection | undefined;
    }
  /** The object is a hook, and its deletion policy applies. */
  | { readonly is: 'hook'; readonly by?: string }
  /** The script of the hook `of` seems to delete it. Only a run could show that for certain. */
  | { readonly is: 'script'; readonly of: KubernetesObject }
  /** The object is deleted with `of`, which is its Namespace, its CRD or its owner. */
  | { readonly is: 'dependent'; readonly of: KubernetesObject }
  /** The set `of` loses the member, and its retention policy deletes the PVC. */
  | { readonly is: 'scaled'; readonly of: KubernetesObject };

export interface ObjectOutcome {
  readonly action: ObjectAction;
  /** As it was before, if it existed. */
  readonly object: KubernetesObject;
  /** Why it is deleted. */
  readonly cause?: OutcomeCause | undefined;
  /** For a PVC that is deleted: the PersistentVolume that keeps its data. */
  readonly retained?: KubernetesObject;
  /** For an update: the versions that are merged. */
  readonly versions?: ThreeWayMergeInput;
}

export type ObjectRefusal = {
  readonly object: KubernetesObject;
  /** A sentence on how the deployer works around the refusal by itself. */
  readonly sequel?: string;
} & (
  | { readonly is: 'immutable'; readonly rejection: Rejection }
  /** The object is a PVC that grows, although its storage does not allow that. */
  | ({ readonly is: 'cannot-expand' } & BlockedExpansion)
  /** The object exists, but does not belong to the deployer. */
  | { readonly is: 'foreign' }
  /** The object already exists, but the deployer tries to create it rather than update it. */
  | { readonly is: 'exists' }
  /** The object's CRD is a part of the application, but is not installed. */
  | { readonly is: 'undefined-kind'; readonly definition: KubernetesObject }
);

/** The object, with its content, is gone afterwards. */
export const isDeletedOrReplaced = ({ action }: ObjectOutcome) =>
  action === 'delete' || action === 'replace';
