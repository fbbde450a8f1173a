// Keeps an operator from overwriting somebody else's object that happens to have a name that the
// operator wants to use.
import {
  controllerOf,
  isControlledBy,
  isTerminating,
  nameOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { BlockedError } from './blocked-error.ts';
import { needsAction } from './update-conditions.ts';

export interface Ownership {
  readonly owner: KubernetesObject;
  /** The labels that the operator puts on all objects of this owner. */
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * The error for an object that the owner needs, but whose name is already taken by an unrelated
 * object.
 */
export function nameConflict(kind: string, name: string, owner: KubernetesObject): BlockedError {
  const message =
    `${kind} ${name} already exists and does not belong to this ${owner.kind}. ` +
    `Delete that ${kind}, or create the ${owner.kind} under another name`;
  return new BlockedError(needsAction('Failing', message));
}

/**
 * Throws a BlockedError if `existing` belongs to somebody else, or to a deleted owner of the same
 * name. Call it before `own`, which would overwrite any object of that name.
 */
export function refuseForeign(
  existing: KubernetesObject | undefined,
  { owner, labels }: Ownership,
): void {
  if (!existing) return;
  const controller = controllerOf(existing);
  const hasLabels = Object.entries(labels).every(
    ([key, value]) => existing.metadata.labels?.[key] === value,
  );
  const hasOtherController =
    controller && (controller.kind !== owner.kind || controller.name !== nameOf(owner));
  const isOwn = !hasOtherController && (hasLabels || isControlledBy(existing, owner));
  if (!isOwn) throw nameConflict(existing.kind, nameOf(existing), owner);

  if (isTerminating(existing) || (controller && controller.uid !== owner.metadata.uid)) {
    const message = `Waiting until the previous ${existing.kind} ${nameOf(existing)} is deleted`;
    throw new BlockedError({ reason: 'Waiting', message });
  }
}
