// Leader election over a Lease, with client-go's rules: whoever holds the lease renews it; others
// take it when it has not changed for a lease duration. Time is measured with local timers, never
// by the times written in the lease nor by the wall clock, so that clock jumps on any machine
// cannot make two leaders.
import type { Lease, LeaseSpec, OwnerReference } from '../api/generated/types.ts';
import { isNotFound, isNotFoundOrConflict } from '../api/meta/status-error.ts';
import { leases } from '../api/resources.ts';
import { sleep, type Clock } from '../base/clock.ts';
import { errorMessage } from '../base/errors.ts';
import type { Logger } from '../base/logger.ts';
import { assert } from '../base/pure/assert.ts';
import { formatMicroTime } from '../base/pure/time.ts';
import type { Random } from '../base/random.ts';
import type { Runnable } from '../base/runnable.ts';
import { aborted, unlessAborted } from './abort.ts';
import type { Client, ResourceClient } from './client.ts';
import type { EventRecorder } from './controller-context.ts';
import type { WriteFence } from './write-fence.ts';

/** The lease could not be renewed, stop() was called, or the work threw. */
export type LeadershipEnd = 'lost' | 'stopped' | 'failed';

export interface LeaderElectionOptions {
  readonly client: Client;
  readonly lock: { readonly namespace: string; readonly name: string };
  /** Unique among the candidates: host name and a UUID, say. */
  readonly identity: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Records every change of leadership as an Event on the Lease, as client-go does. */
  readonly recorder?: EventRecorder;
  /**
   * Guards the leader's writes. Each renewal extends it, and it closes when the lease may be lost.
   */
  readonly fence?: Pick<WriteFence, 'extend' | 'close'>;
  /** Awaited before each attempt to acquire the lease. It must resolve when `signal` is aborted. */
  readonly untilAble?: (signal: AbortSignal) => Promise<void>;
  /** Called at once when the lease may be lost, while the work still runs. */
  readonly onLeaseLost?: () => void;
  /**
   * Does the leader's work. `signal` is aborted when leadership ends. The promise should resolve
   * when the work has completely stopped, and the lease is kept until then if possible. Throwing
   * ends the leadership.
   */
  onStartedLeading(signal: AbortSignal): void | Promise<void>;
  /** Called once, after the work has ended, if this candidate has led. */
  onStoppedLeading?(why: LeadershipEnd): void | Promise<void>;
  /**
   * The object that owns the Lease once it is released, so that the Lease is garbage-collected with
   * that object.
   */
  readonly leaveTo?: OwnerReference;
  /** True for a holder from whom the lease may be taken without waiting. */
  readonly isGone?: (holder: string) => boolean;
  /** Default 15 s: a lease that was not renewed for this long may be taken. */
  readonly leaseDurationMs?: number;
  /** Default 10 s: the leader resigns when it could not renew for this long. */
  readonly renewDeadlineMs?: number;
  /** Default 2 s: between tries. */
  readonly retryPeriodMs?: number;
}

/**
 * A candidate in a leader election. It campaigns from start() on, leads at most once, and ends when
 * it is stopped or loses the lease.
 */
export interface LeaderElector extends Runnable {
  readonly isLeader: boolean;
  /** Identity of the holder last seen; empty when there is none. */
  readonly leader: string;
}

/** Waiting candidates retry after 1 to 2.2 periods. */
const JITTER = 1.2;

type Attempt = 'ours' | 'theirs' | 'failed' | 'unanswered';

/**
 * Creates a candidate, whose `start()` resolves immediately. The durations must satisfy
 * leaseDurationMs > renewDeadlineMs > 1.2 × retryPeriodMs.
 */
export function createLeaderElector(options: LeaderElectionOptions): LeaderElector {
  return new LeaseElector(options);
}

class LeaseElector implements LeaderElector {
  readonly #options: LeaderElectionOptions;
  readonly #leases: ResourceClient<Lease>;
  readonly #leaseDurationMs: number;
  readonly #renewDeadlineMs: number;
  readonly #retryPeriodMs: number;
  readonly #stopping = new AbortController();
  #running: Promise<void> | undefined;
  #isLeader = false;
  #lease: Lease | undefined;
  /** How long the lease has surely not changed. */
  #unchangedMs = 0;

  constructor(options: LeaderElectionOptions) {
    this.#options = options;
    this.#leases = options.client.resource(leases);
    this.#leaseDurationMs = options.leaseDurationMs ?? 15_000;
    this.#renewDeadlineMs = options.renewDeadlineMs ?? 10_000;
    this.#retryPeriodMs = options.retryPeriodMs ?? 2_000;
    assert(this.#leaseDurationMs > this.#renewDeadlineMs, 'lease duration > renew deadline');
    assert(this.#renewDeadlineMs > this.#retryPeriodMs * JITTER, 'renew deadline > retry period');
  }

  get isLeader(): boolean {
    return this.#isLeader;
  }

  get leader(): string {
    return this.#lease?.spec?.holderIdentity ?? '';
  }

  async start(): Promise<void> {
    this.#running ??= this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    if (!(await this.#campaign())) return;
    if (this.#stopping.signal.aborted) return this.#release();
    const { lock, identity, logger } = this.#options;
    this.#isLeader = true;
    logger.info('became leader', { ...lock, identity });
    this.#recordEvent('became leader');
    const why = await this.#lead();
    logger.info('stopped leading', { ...lock, identity, why });
    this.#recordEvent('stopped leading');
    await this.#options.onStoppedLeading?.(why);
  }

  #recordEvent(what: string): void {
    const { recorder, identity, lock } = this.#options;
    const metadata = { ...lock, ...this.#lease?.metadata };
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
    recorder?.event(lease, 'Normal', {
      reason: 'LeaderElection',
      message: `${identity} ${what}`,
    });
  }

  /** Resolves with true when the lease is ours, with false when stopped before. */
  async #campaign(): Promise<boolean> {
    const { clock, random, untilAble } = this.#options;
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      if (untilAble) await untilAble(signal);
      if (signal.aborted) break;
      if ((await this.#attempt(signal, this.#renewDeadlineMs)) === 'ours') return true;
      const delayMs = this.#retryPeriodMs + random.integer(Math.ceil(this.#retryPeriodMs * JITTER));
      await sleep(clock, delayMs, signal);
      this.#unchangedMs += delayMs;
    }
    return false;
  }

  /** Runs the work and renews the lease until the work is over or the lease is lost. */
  async #lead(): Promise<LeadershipEnd> {
    const { clock } = this.#options;
    const term = new AbortController();
    let pause = new AbortController();
    let finished = false;
    let failed = false;
    const endTerm = () => term.abort();
    this.#stopping.signal.addEventListener('abort', endTerm, { once: true });
    const work = this.#work(term.signal).then(async (done) => {
      failed = !done;
      if (done) await aborted(term.signal);
      finished = true;
      pause.abort();
    });
    let deadline = this.#deadline(() => pause.abort());
    // Two renewals fit before the deadline, because an unanswered one is repeated without a pause.
    const answerMs = (this.#renewDeadlineMs - this.#retryPeriodMs) / 2;
    let result: Attempt = 'ours';
    while (result !== 'theirs' && !finished && !deadline.signal.aborted) {
      pause = new AbortController();
      if (result !== 'unanswered') await sleep(clock, this.#retryPeriodMs, pause.signal);
      if (pause.signal.aborted) break;
      const next = this.#deadline(() => pause.abort());
      result = await this.#attempt(deadline.signal, answerMs);
      (result === 'ours' ? deadline : next).cancel();
      if (result === 'ours') deadline = next;
    }
    const kept = finished;
    deadline.cancel();
    this.#isLeader = false;
    if (!kept) this.#shut();
    endTerm();
    await work;
    this.#stopping.signal.removeEventListener('abort', endTerm);
    if (!kept) return 'lost';
    this.#options.fence?.close();
    await this.#release();
    return failed ? 'failed' : 'stopped';
  }

  /** Stops the leader's writes, so that none arrives in the next leader's term. */
  #shut(): void {
    this.#options.fence?.close();
    this.#options.onLeaseLost?.();
  }

  /** Returns true unless the work threw. */
  async #work(signal: AbortSignal): Promise<boolean> {
    try {
      await this.#options.onStartedLeading(signal);
      return true;
    } catch (error) {
      this.#options.logger.error('the task that runs under the leader Lease failed', {
        error: errorMessage(error),
      });
      return false;
    }
  }

  /**
   * Starts the timer for the renew deadline. The returned signal aborts when the deadline passes
   * and the lease must be considered lost.
   */
  #deadline(onDue = () => {}): { signal: AbortSignal; cancel(): void } {
    const controller = new AbortController();
    const timer = this.#options.clock.schedule(this.#renewDeadlineMs, () => {
      controller.abort();
      onDue();
    });
    return { signal: controller.signal, cancel: () => timer.cancel() };
  }

  /** Tries once to acquire or renew the lease, for at most `answerMs` or until `end` is aborted. */
  async #attempt(end: AbortSignal, answerMs: number): Promise<Attempt> {
    const { clock, fence } = this.#options;
    const sinceMs = clock.now();
    const request = new AbortController();
    const { signal } = request;
    const abort = () => request.abort(new Error(`no answer within ${answerMs} ms`));
    const timer = clock.schedule(answerMs, abort);
    end.addEventListener('abort', abort, { once: true });
    try {
      // A hanging request must not prolong the leadership, even if the transport ignores the
      // signal.
      const result = await unlessAborted(this.#acquireOrRenew(signal), signal);
      if (result === 'ours') fence?.extend(sinceMs, this.#renewDeadlineMs);
      return result;
    } catch (error) {
      const fields = { ...this.#options.lock, error: errorMessage(error) };
      if (!end.aborted) this.#options.logger.warn('lease request failed', fields);
      return signal.aborted ? 'unanswered' : 'failed';
    } finally {
      timer.cancel();
      end.removeEventListener('abort', abort);
    }
  }

  async #acquireOrRenew(signal: AbortSignal): Promise<Attempt> {
    if (this.#isLeader && this.#lease !== undefined) {
      try {
        return await this.#write(this.#lease, signal);
      } catch (error) {
        if (!isNotFoundOrConflict(error)) throw error;
      }
    }
    const { lock, identity } = this.#options;
    let lease: Lease;
    try {
      lease = await this.#leases.get(lock, { signal });
    } catch (error) {
      if (!isNotFound(error)) throw error;
      const metadata = { ...lock };
      const body = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
      return this.#write(body, signal);
    }
    this.#observe(lease);
    const { holderIdentity = '', leaseDurationSeconds } = lease.spec ?? {};
    const durationMs = (leaseDurationSeconds ?? this.#leaseDurationMs / 1000) * 1000;
    const free = ['', identity].includes(holderIdentity) || this.#options.isGone?.(holderIdentity);
    if (!free && (this.#isLeader || this.#unchangedMs < durationMs)) return 'theirs';
    return this.#write(lease, signal);
  }

  #observe(lease: Lease): void {
    if (JSON.stringify(lease.spec) !== JSON.stringify(this.#lease?.spec)) this.#unchangedMs = 0;
    this.#lease = lease;
  }

  /** Writes our name into the lease; throws Conflict when it is not the newest state. */
  async #write(lease: Lease, signal: AbortSignal): Promise<Attempt> {
    const { identity, clock } = this.#options;
    const now = formatMicroTime(clock.now());
    const { spec } = lease;
    const mine = spec?.holderIdentity === identity;
    const next: LeaseSpec = {
      ...spec,
      holderIdentity: identity,
      leaseDurationSeconds: Math.ceil(this.#leaseDurationMs / 1000),
      renewTime: now,
      acquireTime: mine ? (spec.acquireTime ?? now) : now,
      leaseTransitions: (spec?.leaseTransitions ?? 0) + (mine || spec === undefined ? 0 : 1),
    };
    const body = { ...this.#ownedBy(lease), spec: next };
    const isNew = lease.metadata.resourceVersion === undefined;
    this.#observe(
      await (isNew ? this.#leases.create(body, { signal }) : this.#leases.update(body, { signal })),
    );
    return 'ours';
  }

  /**
   * Sets the Lease's owners. A held Lease has no owner, because other candidates must be able to
   * see it expire instead of finding it garbage-collected.
   */
  #ownedBy(lease: Lease, ...owners: (OwnerReference | undefined)[]): Lease {
    if (this.#options.leaveTo === undefined) return lease;
    const ownerReferences = owners.filter((owner) => owner !== undefined);
    return { ...lease, metadata: { ...lease.metadata, ownerReferences } };
  }

  /** Lets others take over at once instead of after the lease duration. */
  async #release(): Promise<void> {
    const lease = this.#lease;
    if (lease === undefined) return;
    const deadline = this.#deadline();
    const now = formatMicroTime(this.#options.clock.now());
    const times = { renewTime: now, acquireTime: now, leaseDurationSeconds: 1 };
    const spec = { ...lease.spec, ...times, holderIdentity: '' };
    try {
      const body = { ...this.#ownedBy(lease, this.#options.leaveTo), spec };
      this.#observe(await this.#leases.update(body, deadline));
    } catch (error) {
      this.#options.logger.warn('could not release the lease', { error: errorMessage(error) });
    } finally {
      deadline.cancel();
    }
  }
}
