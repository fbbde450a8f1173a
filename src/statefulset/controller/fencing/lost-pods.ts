// Removes fenced pods whose node no longer responds. It waits for a pod's Lease to expire, because
// the pod may still write until then (OS-603). The wait is measured on our own clock from the last
// change that we saw in the Lease, because the Lease's timestamps come from another machine.
import type { Lease, Pod } from '../../../core/api/generated/types.ts';
import { keyOf, namespacedName, uidOf } from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isNotFound,
  isNotFoundOrConflict,
} from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { leases, pods } from '../../../core/api/resources.ts';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import { expiredHolderFor, revokedHolderFor } from '../plan/fencing/guard-container.ts';

export interface LostPodsOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly recorder: EventRecorder;
  readonly enqueueAfter: (key: string, delayMs: number) => void;
}

/** The tolerated ratio between the speeds of two clocks. */
const DRIFT = 1.05;
/**
 * The polling interval as a share of the lease duration. A live guard renews several times within
 * it.
 */
const LOOK_SHARE = 0.3;

interface Seen {
  readonly uid: string;
  /** The Lease's resourceVersion. Undefined if there is no Lease. */
  readonly version: string | undefined;
  readonly sinceMs: number;
}

export class LostPods {
  readonly #options: LostPodsOptions;
  /** The last observed change of each pod's Lease, by pod name. */
  readonly #seen = new Map<string, Seen>();

  constructor(options: LostPodsOptions) {
    this.#options = options;
  }

  /**
   * Removes the pod if it has certainly stopped writing, or else requeues the set for a later
   * check. Returns the pod as the deletion has left it.
   */
  async release(set: AnySet, pod: Pod, leaseSeconds: number): Promise<Pod | undefined> {
    const { client, clock, enqueueAfter } = this.#options;
    const name = namespacedName(pod);
    const uid = uidOf(pod);
    const leaseMs = leaseSeconds * 1000;
    let lease = await client.resource(leases).get(name).catch(ignoring(isNotFound));
    const before = this.#seen.get(keyOf(pod));
    const hasChanged = before?.uid === uid && before.version !== versionOf(lease);
    // The Lease is still being renewed, so the pod's kubelet is dead but its network works. Revoke
    // the Lease, or the guard would renew it forever.
    if (hasChanged && holderOf(lease) === uid) {
      lease = await this.#reassign(lease, { holder: revokedHolderFor(uid), leaseSeconds });
    }
    const nowMs = monotonicMs(clock);
    const sinceMs = before?.uid === uid && !hasChanged ? before.sinceMs : nowMs;
    const leftMs = sinceMs + leaseMs * DRIFT - nowMs;
    if (leftMs > 0 && holderOf(lease) !== expiredHolderFor(uid)) {
      this.#seen.set(keyOf(pod), { uid, version: versionOf(lease), sinceMs });
      const mayBeRenewed = holderOf(lease) === uid;
      enqueueAfter(keyOf(set), mayBeRenewed ? Math.min(leftMs, leaseMs * LOOK_SHARE) : leftMs);
      return undefined;
    }
    if ([uid, revokedHolderFor(uid)].includes(holderOf(lease))) {
      await this.#reassign(lease, { holder: expiredHolderFor(uid), leaseSeconds });
    }
    this.#seen.delete(keyOf(pod));
    return await this.#remove(set, pod);
  }

  /**
   * Changes the holder of the Lease. Throws Conflict if the Lease has changed since it was read. If
   * the controller may not update Leases, nothing changes, and the replacement pod waits for the
   * Lease to expire.
   */
  async #reassign(
    lease: Lease | undefined,
    { holder, leaseSeconds }: { holder: string; leaseSeconds: number },
  ): Promise<Lease | undefined> {
    if (!lease) return undefined;
    // Double the duration, because the old guard would reclaim the Lease once it expires, and must
    // have stopped by then.
    const spec = { ...lease.spec, holderIdentity: holder, leaseDurationSeconds: leaseSeconds * 2 };
    const api = this.#options.client.resource(leases);
    return (await api.update({ ...lease, spec }).catch(ignoring(isForbidden))) ?? lease;
  }

  async #remove(set: AnySet, pod: Pod): Promise<Pod | undefined> {
    const { client, recorder } = this.#options;
    const name = namespacedName(pod);
    const options = { gracePeriodSeconds: 0, preconditions: { uid: uidOf(pod) } };
    const api = client.resource(pods);
    const deleted = await api.delete(name, options).catch(ignoring(isNotFoundOrConflict));
    if (!deleted) return undefined;
    const node = pod.spec?.nodeName ?? '';
    const message = `Pod ${name.name} on ${node} has not renewed its Lease and is being replaced`;
    recorder.event(set, 'Warning', { reason: 'MemberFenced', message });
    return 'spec' in deleted ? deleted : undefined;
  }
}

const holderOf = (lease: Lease | undefined) => lease?.spec?.holderIdentity ?? '';
const versionOf = (lease: Lease | undefined) => lease?.metadata.resourceVersion;
