// An advisory Lease, so that one command at a time moves a set. Safety comes from the annotation
// `ordinal.dev/mover`, which also stops a command that has lost the Lease unknowingly.
import type { Lease } from '../../core/api/generated/types.ts';
import {
  ignoring,
  isAlreadyExists,
  isConflict,
  isNotFound,
} from '../../core/api/meta/status-error.ts';
import { leases } from '../../core/api/resources.ts';
import { sleep, monotonicMs, type Clock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { formatMicroTime } from '../../core/base/pure/time.ts';
import type { SetName } from '../backup/objects/set-name.ts';
import type { MoveCluster } from './site.ts';

const RENEWAL_MS = 500;
/**
 * The duration of the Lease. It is short because a member may be down until the next command takes
 * over from a killed one.
 */
const DURATION_SECONDS = 3;
const POLL_MS = 250;

export interface MoveLockOptions {
  readonly mover: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export const moveBusyError = ({ name }: SetName) =>
  new OrdinalError('ORD_MOVE_BUSY', `another command is moving ${name}`, {
    action: 'wait until it has finished, or stop it',
  });

/** Returns a function that releases the lock. Throws OrdinalError `ORD_MOVE_BUSY`. */
export async function lock(site: MoveCluster, set: SetName, options: MoveLockOptions) {
  const { mover, clock, signal } = options;
  const api = site.client.resource(leases);
  const name = { namespace: set.namespace, name: `${set.name}-ordinal-move` };
  const read = () => api.get(name).catch(ignoring(isNotFound));
  const write = async (old: Lease | undefined) => {
    const spec = {
      holderIdentity: mover,
      leaseDurationSeconds: DURATION_SECONDS,
      renewTime: formatMicroTime(clock.now()),
    };
    const type = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' };
    await (old ? api.update({ ...old, spec }) : api.create({ ...type, metadata: name, spec }));
  };
  let seen = await read();
  const { renewTime } = seen?.spec ?? {};
  const untilMs = monotonicMs(clock) + DURATION_SECONDS * 1000;
  // One more renewal is tolerated, because it may have been in flight when its command was killed.
  const times = new Set([renewTime]);
  while (seen && seen.spec?.holderIdentity !== mover && monotonicMs(clock) < untilMs) {
    await sleep(clock, POLL_MS, signal);
    signal.throwIfAborted();
    seen = await read();
    if (seen && times.add(seen.spec?.renewTime).size > 2) throw moveBusyError(set);
  }
  await write(seen).catch((error: unknown) => {
    throw isConflict(error) || isAlreadyExists(error) ? moveBusyError(set) : error;
  });
  const ending = new AbortController();
  const renew = async () => {
    const lease = await read();
    if (lease?.spec?.holderIdentity !== mover) return;
    const { uid, resourceVersion } = lease.metadata;
    if (!ending.signal.aborted) await write(lease);
    else await api.delete(name, { preconditions: { uid, resourceVersion } });
  };
  const renewing = (async () => {
    for (let isLast = false; !isLast;) {
      await sleep(clock, RENEWAL_MS, ending.signal);
      isLast = ending.signal.aborted;
      // The next renewal makes up for a failed one, and an abandoned Lease expires.
      await renew().catch(() => {});
    }
  })();
  return async (): Promise<void> => {
    ending.abort();
    await renewing;
  };
}

/** Takes the Leases of all these sets, or none. They expire together, so it waits only once. */
export async function lockAll(
  site: MoveCluster,
  sets: readonly SetName[],
  options: MoveLockOptions,
) {
  const byName = new Map(sets.map((set) => [set.name, set]));
  const outcomes = await Promise.allSettled(
    [...byName.values()].map((set) => lock(site, set, options)),
  );
  const unlock = async () => {
    await Promise.all(outcomes.flatMap((one) => (one.status === 'fulfilled' ? one.value() : [])));
  };
  const failed = outcomes.find((one) => one.status === 'rejected');
  if (!failed) return unlock;
  await unlock();
  throw failed.reason;
}
