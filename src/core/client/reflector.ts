// Keeps a sink in sync with one resource on the server: lists, then watches, until it is stopped.
// It retries with back-off after resets, 410, silence and invalid responses. The sink sees complete
// states and single changes, in order. The timings are those of client-go's reflector (API-510 …
// API-514).
import type { Status } from '../api/generated/types.ts';
import {
  deepFreeze,
  isJsonObject,
  keyOf,
  type JsonObject,
  type KubernetesObject,
} from '../api/meta/object.ts';
import { isExpired, StatusError } from '../api/meta/status-error.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { monotonicMs, sleep, type Clock } from '../base/clock.ts';
import { errorMessage } from '../base/errors.ts';
import type { Logger } from '../base/logger.ts';
import { backoffMs } from '../base/pure/backoff.ts';
import type { Random } from '../base/random.ts';
import type { Runnable } from '../base/runnable.ts';
import type { Client, ListSelection, ResourceClient, WatchSelection } from './client.ts';
import type { InformerFailure, InformerSelection } from './informer.ts';
import { listAll } from './list-all.ts';
import type { WatchEvent } from './transport.ts';
import { runWatch, type WatchEnd } from './watch-session.ts';

/** Where the reflector puts what it learns. Called synchronously; must not throw. */
export interface ReflectorSink<T> {
  /** The complete state at `resourceVersion`. */
  replace(objects: readonly T[], resourceVersion: string): void;
  /** One change. */
  apply(type: 'ADDED' | 'MODIFIED' | 'DELETED', object: T): void;
  /** Everything up to `resourceVersion` has been delivered. */
  progress(resourceVersion: string): void;
}

export interface ReflectorOptions<T extends KubernetesObject> {
  readonly client: Client;
  readonly resource: ResourceDefinition<T>;
  readonly selection: InformerSelection;
  readonly sink: ReflectorSink<T>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The first retry comes quickly: most faults are one broken connection. */
const FIRST_RETRY_MS = 50;
const BACKOFF = { initialMs: 800, maxMs: 30_000 };
const BACKOFF_RESET_MS = 120_000;
/** A watch that ends normally this soon counts as a failure, to avoid a busy loop. */
const SHORT_WATCH_MS = 1_000;
/**
 * Servers send a bookmark every minute (API-509), so a longer silence means a dead connection. With
 * a shorter limit, a quiet watch would get no bookmark, and its resourceVersion would expire.
 */
const SILENCE_MS = 65_000;
/** The idle timeout until the initial events end, which some servers never signal (API-511). */
const START_SILENCE_MS = 15_000;
/**
 * After this many watches have broken without an event, the resourceVersion from which they resume
 * is assumed to be the cause.
 */
const BARREN_RESUMES_MAX = 3;
/** The requested watch timeout is between this and twice this (API-513). */
const WATCH_TIMEOUT_SECONDS = 300;
const INITIAL_END = 'k8s.io/initial-events-end';

/** What the server sent cannot be used. */
class MalformedEventError extends Error {
  override name = 'MalformedEventError';
}

/** The server accepted sendInitialEvents, but does not implement it. */
class InitialEventsMissing extends Error {
  override message = 'the server did not end the initial events';
}

/** What is known of the current watch. */
interface Session<T> {
  /** Accepted by the server. */
  opened: boolean;
  /** Past the initial events. */
  live: boolean;
  /**
   * The objects collected from the initial events so far. Ordinary change events may arrive among
   * the initial events.
   */
  readonly pending: Map<string, T>;
}

/** Start it once; stop() leaves neither timers nor connections. */
export class Reflector<T extends KubernetesObject> implements Runnable {
  readonly #options: ReflectorOptions<T>;
  readonly #resources: ResourceClient<T>;
  readonly #selection: ListSelection;
  /** Freezes each object as it arrives, because freezing a whole list would block the process. */
  readonly #keep: (object: T) => T;
  readonly #stopping = new AbortController();
  #running: Promise<void> | undefined;
  /**
   * The resourceVersion from which to resume. If it is undefined, the complete state is fetched
   * first.
   */
  #version: string | undefined;
  #listedBefore = false;
  #streamsInitialEvents = true;
  #barrenResumes = 0;
  #failures = 0;
  #lastFailureMs = Number.NEGATIVE_INFINITY;
  /** Set from a failure until a list or a watch succeeds. */
  #failing: { readonly message: string; readonly sinceMs: number } | undefined;
  #hasBookmarks = false;

  constructor(options: ReflectorOptions<T>) {
    this.#options = options;
    this.#resources = options.client.resource(options.resource);
    const { trim, ...selection } = options.selection;
    this.#selection = selection;
    this.#keep = (object) => deepFreeze(trim ? trim(object) : object);
  }

  get failure(): InformerFailure | undefined {
    if (!this.#failing) return undefined;
    const { message, sinceMs } = this.#failing;
    return { message, forMs: monotonicMs(this.#options.clock) - sinceMs };
  }

  /** Resolves immediately; data arrives at the sink later. */
  async start(): Promise<void> {
    this.#running ??= this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock, logger, resource } = this.#options;
    while (!this.#stopping.signal.aborted) {
      const startMs = monotonicMs(clock);
      const startVersion = this.#version;
      let failure: unknown;
      try {
        await this.#session();
        if (monotonicMs(clock) - startMs < SHORT_WATCH_MS)
          failure = new Error('the watch ended at once');
      } catch (error) {
        if (this.#fallsBack(error, startVersion)) continue;
        failure = error;
        this.#learn(error);
      }
      if (failure === undefined || this.#stopping.signal.aborted) continue;
      const delayMs = this.#nextDelayMs(failure);
      const fields = { resource: resource.resource, error: errorMessage(failure), delayMs };
      this.#failing = { sinceMs: monotonicMs(clock), ...this.#failing, message: fields.error };
      if (this.#failures > 1) logger.warn('watch failed, retrying', fields);
      else logger.debug('watch ended, retrying', fields);
      await sleep(clock, delayMs, this.#stopping.signal);
    }
  }

  /** Runs one connection, and resolves when it ends normally. */
  async #session(): Promise<void> {
    if (this.#version !== undefined) return this.#watch(false);
    if (this.#streamsInitialEvents) return this.#watch(true);
    const { sink } = this.#options;
    // The first list uses "0", which accepts a stale state. Later lists ask for the latest state,
    // so that the cache never goes back in time.
    const resourceVersion = this.#listedBefore ? '' : '0';
    const { signal } = this.#stopping;
    const trimItem = this.#keep as unknown as (item: JsonObject) => JsonObject;
    const selection = { ...this.#selection, resourceVersion };
    const list = await listAll(this.#resources, selection, { signal, trimItem });
    signal.throwIfAborted();
    this.#listedBefore = true;
    this.#failing = undefined;
    this.#version = list.resourceVersion;
    sink.replace(list.items.map(this.#keep), list.resourceVersion);
    return this.#watch(false);
  }

  async #watch(initial: boolean): Promise<void> {
    const { random } = this.#options;
    const seconds = WATCH_TIMEOUT_SECONDS + random.integer(WATCH_TIMEOUT_SECONDS);
    const query: WatchSelection = {
      ...this.#selection,
      allowWatchBookmarks: true,
      timeoutSeconds: seconds,
      ...(this.#version === undefined ? {} : { resourceVersion: this.#version }),
      ...(initial ? { sendInitialEvents: true, resourceVersionMatch: 'NotOlderThan' } : {}),
    };
    const session: Session<T> = { opened: false, live: !initial, pending: new Map() };
    const startVersion = this.#version;
    try {
      const end = await this.#runWatch(query, session);
      this.#barrenResumes = 0;
      if (end === 'silent' && session.live && session.opened) this.#logSilence();
      if (end === 'stopped' || (session.live && session.opened)) return;
      if (!session.opened) throw new Error('the server did not accept the watch in time');
      if (end === 'silent') throw new InitialEventsMissing();
      throw new Error('the watch ended within the initial events');
    } catch (error) {
      const barren = !initial && session.opened && this.#version === startVersion;
      if (barren) this.#barrenResumes++;
      throw error;
    }
  }

  /** Silence is normal for a resource without bookmarks, such as Events. */
  #logSilence(): void {
    const { logger, resource } = this.#options;
    const fields = { resource: resource.resource, silentMs: SILENCE_MS };
    logger[this.#hasBookmarks ? 'warn' : 'debug']('watch went silent, reconnecting', fields);
  }

  #runWatch(query: WatchSelection, session: Session<T>): Promise<WatchEnd> {
    return runWatch({
      open: async (handler, signal) => {
        const stream = await this.#resources.watch(query, handler, { signal });
        session.opened = true;
        if (session.live) this.#failing = undefined;
        return stream;
      },
      event: (event) => this.#receive(event, session),
      silenceMs: () => (session.opened && session.live ? SILENCE_MS : START_SILENCE_MS),
      clock: this.#options.clock,
      signal: this.#stopping.signal,
    });
  }

  #receive(event: WatchEvent, session: Session<T>): void {
    const { type, object } = event;
    if (type === 'ERROR') throw new StatusError(object as unknown as Status);
    const metadata = isJsonObject(object) ? object['metadata'] : undefined;
    const version = isJsonObject(metadata) ? metadata['resourceVersion'] : undefined;
    if (!isJsonObject(metadata) || typeof version !== 'string' || version === '') {
      throw new MalformedEventError(`event ${type} without a resourceVersion`);
    }
    if (type === 'BOOKMARK') return this.#bookmark(event, version, session);
    if (type !== 'ADDED' && type !== 'MODIFIED' && type !== 'DELETED') {
      throw new MalformedEventError(`event of unknown type ${String(type)}`);
    }
    if (typeof metadata['name'] !== 'string') {
      throw new MalformedEventError(`event ${type} of an object without a name`);
    }
    const value = this.#keep(object as unknown as T);
    if (session.live) {
      this.#version = version;
      this.#options.sink.apply(type, value);
    } else if (type === 'DELETED') session.pending.delete(keyOf(value));
    else session.pending.set(keyOf(value), value);
  }

  #bookmark({ object }: WatchEvent, version: string, session: Session<T>): void {
    const { annotations } = object['metadata'] as { annotations?: Record<string, string> };
    if (!session.live && annotations?.[INITIAL_END] !== 'true') return;
    const { sink } = this.#options;
    this.#version = version;
    this.#hasBookmarks = true;
    this.#failing = undefined;
    if (session.live) return sink.progress(version);
    session.live = true;
    this.#listedBefore = true;
    sink.replace([...session.pending.values()], version);
    session.pending.clear();
  }

  /**
   * Switches to a plain list if the error shows that the server cannot stream initial events
   * (API-511). Returns true if it switched, which happens at most once.
   */
  #fallsBack(error: unknown, startVersion: string | undefined): boolean {
    const starting = startVersion === undefined && this.#version === undefined;
    if (!starting || !this.#streamsInitialEvents) return false;
    const cannot =
      error instanceof InitialEventsMissing || isRefusal(error) || lacksProgress(error);
    if (!cannot) return false;
    this.#streamsInitialEvents = false;
    return true;
  }

  /** Discards the resourceVersion if the error shows that the watch cannot resume from it. */
  #learn(error: unknown): void {
    const lost = isExpired(error) || isVersionTooLarge(error) || isRefusal(error);
    if (lost || error instanceof MalformedEventError) this.#version = undefined;
    if (this.#barrenResumes < BARREN_RESUMES_MAX) return;
    this.#version = undefined;
    this.#barrenResumes = 0;
  }

  #nextDelayMs(failure: unknown): number {
    const { clock, random } = this.#options;
    if (monotonicMs(clock) - this.#lastFailureMs > BACKOFF_RESET_MS) this.#failures = 0;
    this.#lastFailureMs = monotonicMs(clock);
    const baseMs = this.#failures === 0 ? FIRST_RETRY_MS : backoffMs(this.#failures - 1, BACKOFF);
    this.#failures++;
    const askedSeconds =
      failure instanceof StatusError ? (failure.status.details?.retryAfterSeconds ?? 0) : 0;
    return Math.max(baseMs + random.integer(baseMs), askedSeconds * 1000);
  }
}

/** The error with which Kubernetes ends a streaming list if its etcd is too old. */
function lacksProgress(error: unknown): boolean {
  return error instanceof StatusError && error.message.includes('RequestWatchProgress');
}

/** True for a 4xx that rejects the watch itself, rather than asking for a retry or a relist. */
function isRefusal(error: unknown): boolean {
  if (!(error instanceof StatusError)) return false;
  return error.code >= 400 && error.code < 500 && ![401, 408, 410, 429].includes(error.code);
}

/** The server's state is older than ours: it was restored or replaced (API-321). */
function isVersionTooLarge(error: unknown): boolean {
  const causes = error instanceof StatusError ? (error.status.details?.causes ?? []) : [];
  return causes.some(({ reason }) => reason === 'ResourceVersionTooLarge');
}
