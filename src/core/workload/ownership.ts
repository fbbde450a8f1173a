// Adopts the orphans that match an owner's selector, and releases the dependents that no longer
// match (SS-561 … SS-570). It works for all kinds of owners.
import { formatSelector, matches, type Selector } from '../api/meta/labels.ts';
import {
  controllerOf,
  controllerReference,
  isTerminating,
  keyOf,
  namespacedName,
  uidOf,
  type KubernetesObject,
} from '../api/meta/object.ts';
import { isInvalid, isNotFound } from '../api/meta/status-error.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { changesBetween, ListMemory } from '../base/pure/list-memory.ts';
import type { Client, ResourceClient } from '../client/client.ts';
import { joinErrors } from './slow-start.ts';

export interface AdoptionOptions<T extends KubernetesObject> {
  readonly client: Client;
  readonly owner: KubernetesObject;
  readonly ownerResource: ResourceDefinition;
  /** Kind of the dependents. */
  readonly resource: ResourceDefinition<T>;
  /** Called with the updated object after each adoption. */
  readonly onAdopted?: (adopted: T) => void;
  /** Added to adopted objects, and removed from released ones. */
  readonly finalizer?: string;
}

export interface ClaimDependentsOptions<T extends KubernetesObject> extends AdoptionOptions<T> {
  readonly selector: Selector;
  /** A filter in addition to the selector. It may use only immutable fields, such as the name. */
  readonly accepts?: (object: T) => boolean;
  /** If true, dependents are not released when they stop matching the selector. */
  readonly keepsItsOwn?: boolean;
}

/**
 * Caches, by owner and selector, candidate lists that need no adoption or release. The value is the
 * subset that the owner does not control.
 */
const settled = new ListMemory<KubernetesObject, ReadonlySet<KubernetesObject>>();

/**
 * Adopts the matching orphans, releases the dependents that no longer match, and returns the
 * objects that the owner then controls (SS-561 … SS-568). Each candidate must be controlled by this
 * owner or be an orphan. Throws if any adoption or release failed.
 */
export async function claimDependents<T extends KubernetesObject>(
  candidates: readonly T[],
  claim: ClaimDependentsOptions<T>,
): Promise<T[]> {
  const { owner, selector, accepts = () => true, keepsItsOwn = false } = claim;
  const beingDeleted = isTerminating(owner);
  const mayAdopt = adoptionGuard(claim);
  const by = `${uidOf(owner)} ${formatSelector(selector)}`;
  const known = settled.recall(candidates, by);
  const { left, entered } = changesBetween(known?.items ?? [], candidates);
  const strangers = new Set(known?.value);
  for (const object of left) strangers.delete(object);
  const adopted = new Map<KubernetesObject, T>();
  const errors: unknown[] = [];
  let isSettled = true;
  for (const object of entered as readonly T[]) {
    const isOwn = controllerOf(object) !== undefined;
    const isChosen = (isOwn && keepsItsOwn) || matches(selector, object.metadata.labels);
    const match = isChosen && accepts(object);
    if (isOwn && match) continue;
    strangers.add(object);
    if (beingDeleted || (!isOwn && (!match || isTerminating(object)))) continue;
    isSettled = false;
    try {
      if (isOwn) await release(object, claim);
      else {
        await mayAdopt();
        const ours = await adopt(object, claim);
        if (ours) adopted.set(object, ours);
      }
    } catch (error) {
      errors.push(error);
    }
  }
  if (isSettled) settled.keep({ key: by, items: candidates, value: strangers }, entered);
  if (errors.length > 0) throw joinErrors(errors);
  if (strangers.size === 0) return [...candidates];
  return candidates.flatMap((object) =>
    strangers.has(object) ? (adopted.get(object) ?? []) : object,
  );
}

/**
 * Adopts the objects without a controller (SS-535, SS-569, SS-570), and returns the updated list.
 */
export async function adoptOrphans<T extends KubernetesObject>(
  objects: readonly T[],
  ownership: AdoptionOptions<T>,
): Promise<T[]> {
  const mayAdopt = adoptionGuard(ownership);
  const result: T[] = [];
  for (const object of objects) {
    if (controllerOf(object)) {
      result.push(object);
      continue;
    }
    await mayAdopt();
    const adopted = await adopt(object, ownership);
    if (adopted) result.push(adopted);
  }
  return result;
}

/**
 * SS-567: returns a check that reads the owner once, bypassing the cache. It makes adoption fail if
 * the owner is terminating, deleted or recreated.
 */
function adoptionGuard<T extends KubernetesObject>(
  ownership: AdoptionOptions<T>,
): () => Promise<void> {
  const { client, owner, ownerResource } = ownership;
  let checked: Promise<void> | undefined;
  return () => (checked ??= check());

  async function check(): Promise<void> {
    const fresh = await client.resource(ownerResource).get(namespacedName(owner));
    const what = `${owner.kind} ${keyOf(owner)}`;
    if (uidOf(fresh) !== uidOf(owner)) {
      throw new Error(`original ${what} is gone: got uid ${uidOf(fresh)}, wanted ${uidOf(owner)}`);
    }
    if (isTerminating(fresh)) {
      const since = fresh.metadata.deletionTimestamp;
      throw new Error(`${keyOf(owner)} has just been deleted at ${since}`);
    }
  }
}

/** Adopts one object (SS-566). Returns undefined if the object has been deleted in the meantime. */
async function adopt<T extends KubernetesObject>(
  object: T,
  { client, owner, resource, finalizer, onAdopted }: AdoptionOptions<T>,
): Promise<T | undefined> {
  const finalizers = finalizer === undefined ? {} : { finalizers: [finalizer] };
  const ownerReferences = [controllerReference(owner)];
  const body = { metadata: { ownerReferences, uid: uidOf(object), ...finalizers } };
  const api: ResourceClient<T> = client.resource(resource);
  try {
    const adopted = await api.patch(namespacedName(object), { type: 'strategic', body });
    onAdopted?.(adopted);
    return adopted;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

/** SS-565: a deleted or recreated object needs no release. */
async function release<T extends KubernetesObject>(
  object: T,
  { client, owner, resource, finalizer }: AdoptionOptions<T>,
): Promise<void> {
  const ownerReferences = [{ $patch: 'delete', uid: uidOf(owner) }];
  const finalizers =
    finalizer === undefined ? {} : { '$deleteFromPrimitiveList/finalizers': [finalizer] };
  const body = { metadata: { ownerReferences, uid: uidOf(object), ...finalizers } };
  try {
    await client.resource(resource).patch(namespacedName(object), { type: 'strategic', body });
  } catch (error) {
    if (!isNotFound(error) && !isInvalid(error)) throw error;
  }
}
