// Writes the default objects directly to the store. They are known to be valid, and the handlers'
// checks would slow down the start.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { isAlreadyExists } from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Random } from '../../../core/base/random.ts';
import type { Store } from '../../storage/store.ts';
import { changeIfExists, createObject, getObject, type ObjectTarget } from './object-store.ts';

export interface EnsureOptions {
  /** Must be started. */
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * Returns the stored object with the missing parts of `expected` added, or undefined if no update
 * is needed.
 */
export type AddMissingParts<T> = (stored: T, expected: T) => T | undefined;

export interface EnsuredObject<T extends KubernetesObject> {
  readonly resource: ResourceDefinition<T>;
  readonly object: T;
  readonly improve: AddMissingParts<T>;
}

/** Creates the object, or updates the existing one. */
export async function ensureStored<T extends KubernetesObject>(
  { store, clock, random }: EnsureOptions,
  { resource, object, improve }: EnsuredObject<T>,
): Promise<void> {
  const { name = '', namespace = '' } = object.metadata;
  const target: ObjectTarget = { resource, namespace, name };
  const stored = getObject<T>(store, target);
  if (!stored) {
    const creationTimestamp = formatTime(clock.now());
    const metadata = { ...object.metadata, uid: random.uuid(), creationTimestamp };
    const write = { object: { ...object, metadata }, dryRun: false };
    await createObject(store, target, write).catch((error: unknown) => {
      if (!isAlreadyExists(error)) throw error; // another writer has created it meanwhile
    });
  } else if (improve(stored.object, object)) {
    await changeIfExists(store, target, (current) => {
      const better = improve(current as T, object);
      return better ? { action: 'put', object: better } : { action: 'keep' };
    });
  }
}
