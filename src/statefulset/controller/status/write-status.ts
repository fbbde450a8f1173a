// Writes the status of a set, if it differs (SS-549, SS-551, SS-552).
import { uidOf } from '../../../core/api/meta/object.ts';
import { isConflict } from '../../../core/api/meta/status-error.ts';
import type { AnySet, AnySetStatus } from '../../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { sleep, type Clock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { statusDiffers } from '../plan/status.ts';

const TRIES_MAX = 5;
const RETRY_DELAY_MS = 10;

export interface WriteStatusOptions {
  readonly resource: ResourceDefinition<AnySet>;
  readonly client: Client;
  readonly clock: Clock;
  /** Reads the set from the cache again after a conflict. */
  readonly cached: () => AnySet | undefined;
}

/**
 * The body of a status write. The API server ignores its spec, but would first decode and compare
 * that of a custom resource.
 */
export function withStatusOnly(set: AnySet, status: AnySetStatus): AnySet {
  const { spec: _stored, ...rest } = set;
  return { ...(set.kind === 'OrdinalSet' ? rest : set), status };
}

/** Returns the set as stored, or undefined when nothing was to be written. */
export async function writeStatus(
  set: AnySet,
  status: AnySetStatus,
  { resource, client, clock, cached }: WriteStatusOptions,
): Promise<AnySet | undefined> {
  if (!statusDiffers(set, status)) return undefined;
  let base = set;
  for (let tries = 1; ; tries++) {
    try {
      return await client.resource(resource).updateStatus(withStatusOnly(base, status));
    } catch (error) {
      if (!isConflict(error) || tries === TRIES_MAX) throw error;
      await sleep(clock, RETRY_DELAY_MS);
      const latest = cached() ?? base;
      // The set was recreated, so this status does not describe it.
      if (uidOf(latest) !== uidOf(set)) throw error;
      base = latest;
    }
  }
}
