// Writes consecutive IDs at a steady rate, and records the outcome of each.
import { foregroundClock, sleep, monotonicMs } from '../../../core/base/clock.ts';
import type { WriteRun } from '../plan/traffic.ts';
import type { WriteRoute, WriteRequest } from '../plan/workloads/agent-messages.ts';
import { appendWrite } from '../plan/workloads/append-write.ts';
import type { Driver } from './driver.ts';
import {
  describeError,
  failureKindOf,
  openForWriting,
  withTimeout,
  type OpenSession,
} from './sessions.ts';

/** After this long the outcome counts as unknown, and the next write gets a new connection. */
const WRITE_MS_MAX = 3000;
const RETRY_MS = 100;
/**
 * Writes are sent in batches at this interval, because waking up for each write would cost more CPU
 * than the writes do.
 */
const TICK_MS = 20;
/** Writes that are overdue by more than this are skipped. */
const BACKLOG_MS_MAX = 250;
/**
 * How long a connection through a Service is used before it is renewed. An open connection keeps
 * working when the Service loses its endpoints, so only a new connection reveals that.
 */
const SERVICE_SESSION_MS = 2000;

const clock = foregroundClock;

export class Writer {
  readonly #driver: Driver;
  #runs: WriteRun[] = [];
  /**
   * The runs of writes that were reported to `ordinal check`. They are kept until it confirms their
   * receipt.
   */
  #sent: WriteRun[] = [];
  #confirmed = 0;
  #nextId = 0;
  #route: WriteRoute | undefined;
  #stopping = new AbortController();
  #loop = Promise.resolve();

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  async start(writing: WriteRequest): Promise<void> {
    await this.pause();
    this.#nextId ||= writing.firstId;
    this.#route = writing.route;
    this.#stopping = new AbortController();
    this.#loop = this.#keepWriting(writing, this.#stopping.signal);
  }

  reroute(route: WriteRoute): void {
    this.#route = route;
  }

  async pause(): Promise<void> {
    this.#stopping.abort();
    await this.#loop;
  }

  collect(known: number): WriteRun[] {
    this.#sent = [...this.#sent.slice(known - this.#confirmed), ...this.#runs];
    this.#confirmed = known;
    this.#runs = [];
    return this.#sent;
  }

  async #keepWriting(writing: WriteRequest, signal: AbortSignal): Promise<void> {
    const pace = {
      dueMs: monotonicMs(clock),
      stepMs: 1000 / this.#driver.writesPerSecond / writing.share,
    };
    let isHealthy = false;
    while (!signal.aborted) {
      const opened = await this.#open(writing, isHealthy);
      isHealthy = opened !== undefined && (await this.#writeThrough(opened, pace, signal));
      opened?.close();
      if (!isHealthy) await sleep(clock, RETRY_MS, signal);
    }
  }

  /** A failure to connect counts as a refused write. */
  async #open(
    { route, access }: WriteRequest,
    isPrepared: boolean,
  ): Promise<OpenSession | undefined> {
    const startMs = clock.now();
    let opened;
    try {
      opened = await openForWriting(this.#driver, this.#route ?? route, access);
      if (!isPrepared && opened.session.prepare)
        await withTimeout(WRITE_MS_MAX, opened.session.prepare());
      return opened;
    } catch (error) {
      opened?.close();
      const id = this.#nextId++;
      const failure = { outcome: 'refused', error: describeError(error) } as const;
      appendWrite(this.#runs, { ids: [id, id], startMs, endMs: clock.now(), ...failure });
      return undefined;
    }
  }

  /** Returns false after the first write that failed. */
  async #writeThrough(
    opened: OpenSession,
    pace: { dueMs: number; readonly stepMs: number },
    signal: AbortSignal,
  ): Promise<boolean> {
    const endMs = monotonicMs(clock) + (this.#route?.service ? SERVICE_SESSION_MS : Infinity);
    for (let nowMs; !signal.aborted && (nowMs = monotonicMs(clock)) < endMs;) {
      pace.dueMs = Math.max(pace.dueMs, nowMs - BACKLOG_MS_MAX);
      if (pace.dueMs > nowMs) {
        await sleep(clock, TICK_MS, signal);
        continue;
      }
      const due = 1 + Math.floor((nowMs - pace.dueMs) / pace.stepMs);
      const length = Math.min(due, this.#driver.concurrency);
      pace.dueMs += length * pace.stepMs;
      const writes = await Promise.all(Array.from({ length }, () => this.#write(opened)));
      for (const write of writes) appendWrite(this.#runs, write);
      if (writes.some(({ outcome }) => outcome !== 'acknowledged')) return false;
    }
    return true;
  }

  async #write({ session, member }: OpenSession): Promise<WriteRun> {
    const id = this.#nextId++;
    const write = { ids: [id, id], startMs: clock.now(), ...(member && { member }) } as const;
    try {
      await withTimeout(WRITE_MS_MAX, session.write(id));
      return { ...write, endMs: clock.now(), outcome: 'acknowledged' };
    } catch (error) {
      const outcome = failureKindOf(this.#driver, error) ? 'refused' : 'unknown';
      return { ...write, endMs: clock.now(), outcome, error: describeError(error) };
    }
  }
}
