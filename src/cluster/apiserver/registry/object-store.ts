// Reads, creates, updates (with retries on conflict) and deletes objects in the revisioned store.
// This module handles keys, revisions and metadata.resourceVersion, but has no kind-specific rules.
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { isTerminating, type KubernetesObject } from '../../../core/api/meta/object.ts';
import {
  alreadyExists,
  conflict,
  isNotFound,
  notFound,
  OBJECT_MODIFIED,
} from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import {
  KeyNotFoundError,
  RevisionMismatchError,
  type Store,
  type StoredEntry,
} from '../../storage/store.ts';
import type { StoredObject } from '../api-request.ts';
import { collectionPrefix, objectKey, type NamespacedName } from './object-keys.ts';
import {
  dropDecodedObject,
  encodeObject,
  encodeStorable,
  storedObjectOf,
  withResourceVersion,
  writtenObjectOf,
} from './stored-view.ts';

export interface ObjectTarget extends NamespacedName {
  readonly resource: ResourceDefinition;
}

/** What an update decided to do with the newest state of an object. */
export type ObjectChange =
  | { readonly action: 'put'; readonly object: KubernetesObject }
  /** Leaves it as it is. */
  | { readonly action: 'keep' }
  | { readonly action: 'delete' };

/** Returns a promise only if it has to wait, such as for a webhook. */
export type DecideChange = (current: KubernetesObject) => ObjectChange | Promise<ObjectChange>;

export interface ChangeResult {
  /**
   * The resulting object: its new state after `put`, its unchanged state after `keep`, or its last
   * state after `delete`.
   */
  readonly stored: StoredObject;
  readonly deleted: boolean;
}

export interface WriteMode {
  /** Nothing is written; the result is what would be (API-920). */
  readonly dryRun: boolean;
}

/**
 * The limit of retries after concurrent writes. Each try reads and writes in one event loop turn.
 */
const UPDATE_TRIES_MAX = 8;

/** The newest published state, or undefined. */
export function getObject<T extends KubernetesObject>(
  store: Store,
  target: ObjectTarget,
): StoredObject<T> | undefined {
  const entry = store.get(objectKey(target.resource, target));
  return entry && storedObjectOf<T>(entry);
}

/** Like getObject; throws 404 (API-310). */
export function requireObject<T extends KubernetesObject>(
  store: Store,
  target: ObjectTarget,
): StoredObject<T> {
  const stored = getObject<T>(store, target);
  if (!stored) throw notFound(target.resource, target.name);
  return stored;
}

/**
 * Lists the published objects of a resource in one namespace, or in all namespaces if `namespace`
 * is empty.
 */
export function listObjects<T extends KubernetesObject>(
  store: Store,
  resource: ResourceDefinition<T>,
  namespace: string,
): T[] {
  const { entries } = store.list(collectionPrefix(resource, namespace));
  return entries.map((entry) => storedObjectOf<T>(entry).object);
}

/** The AlreadyExists error, which mentions if the object is terminating. */
function nameTaken({ resource, name }: ObjectTarget, entry: StoredEntry): Error {
  return alreadyExists(resource, name, isTerminating(storedObjectOf(entry).object));
}

/** Writes a new object. Throws 409 AlreadyExists (API-311). */
export async function createObject(
  store: Store,
  target: ObjectTarget,
  { object, dryRun }: WriteMode & { object: KubernetesObject },
): Promise<StoredObject> {
  const key = objectKey(target.resource, target);
  if (dryRun) {
    const present = store.getLatest(key);
    if (present) throw nameTaken(target, present);
    return { object, encoded: Buffer.from(jsonText(object)) };
  }
  for (;;) {
    try {
      const encode = (revision: number) => encodeStorable(object, revision);
      return writtenObjectOf(await store.put(key, encode, { ifRevision: 0 }));
    } catch (error) {
      if (!(error instanceof RevisionMismatchError)) throw error;
      const latest = store.getLatest(key);
      if (latest && isDurable(store, key, latest)) throw nameTaken(target, latest);
    }
    await store.settled(key);
  }
}

/** True if a crash cannot undo the entry. Only then may a response depend on it. */
function isDurable(store: Store, key: string, entry: StoredEntry | undefined): boolean {
  return store.get(key)?.revision === entry?.revision;
}

/**
 * Retries `decide` on the newest state until its result is written without a conflict. A put that
 * changes nothing writes nothing (API-305). Throws 404, any error of `decide`, and 409 if every
 * attempt conflicts.
 */
export async function changeObject(
  store: Store,
  target: ObjectTarget,
  { decide, dryRun }: WriteMode & { decide: DecideChange },
): Promise<ChangeResult> {
  const key = objectKey(target.resource, target);
  for (let tries = 0; tries < UPDATE_TRIES_MAX; tries++) {
    const entry = store.getLatest(key);
    let change: ObjectChange;
    try {
      if (!entry) throw notFound(target.resource, target.name);
      const decided = decide(storedObjectOf(entry).object);
      // Await only a real promise, so that no other write comes in between.
      change = decided instanceof Promise ? await decided : decided;
    } catch (refusal) {
      if (isDurable(store, key, entry)) throw refusal;
      await store.settled(key);
      continue;
    }
    try {
      return dryRun ? preview(entry, change) : await write(store, entry, change);
    } catch (error) {
      if (error instanceof KeyNotFoundError) throw notFound(target.resource, target.name);
      if (!(error instanceof RevisionMismatchError)) throw error;
    }
  }
  throw conflict(target.resource, target.name, OBJECT_MODIFIED);
}

/** Like changeObject, but ignores a missing object. */
export async function changeIfExists(
  store: Store,
  target: ObjectTarget,
  decide: DecideChange,
): Promise<void> {
  try {
    await changeObject(store, target, { decide, dryRun: false });
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}

async function write(
  store: Store,
  entry: StoredEntry,
  change: ObjectChange,
): Promise<ChangeResult> {
  const current = storedObjectOf(entry);
  const condition = { ifRevision: entry.revision };
  if (change.action === 'delete') {
    const encode = (revision: number) => encodeObject(current.object, revision);
    const gone = await store.delete(entry.key, encode, condition);
    const stored = writtenObjectOf(gone);
    dropDecodedObject(entry);
    dropDecodedObject(gone);
    return { stored, deleted: true };
  }
  const object = change.action === 'keep' ? current.object : change.object;
  // Skip an unchanged object only if its last write is durable. Otherwise write it again, so that
  // the reply waits until the state is on disk.
  const isPublished = store.get(entry.key) === entry;
  if (isPublished && jsonEqual(object, current.object)) return { stored: current, deleted: false };
  const encode = (revision: number) => encodeStorable(object, revision);
  const written = await store.put(entry.key, encode, condition);
  dropDecodedObject(entry);
  return { stored: writtenObjectOf(written), deleted: false };
}

function preview(entry: StoredEntry, change: ObjectChange): ChangeResult {
  const current = storedObjectOf(entry);
  if (change.action === 'put') {
    return { stored: withResourceVersion(change.object, entry.revision), deleted: false };
  }
  return { stored: current, deleted: change.action === 'delete' };
}
