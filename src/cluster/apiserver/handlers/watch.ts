// Watches (API-505 … API-514): filters the store's events and converts them to API events.
import type { Status } from '../../../core/api/generated/types.ts';
import { internalError, statusError } from '../../../core/api/meta/status-error.ts';
import { zeroValuedFields } from '../../../core/api/meta/zero-object.ts';
import { groupVersion } from '../../../core/api/resource-definition.ts';
import { monotonicMs, type Timer } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { RevisionCompactedError } from '../../storage/store.ts';
import {
  asSynthesizedObject,
  INITIAL_EVENTS_END,
  type ApiWatchEvent,
  type ApiWatchSink,
  type OpenWatch,
  type WatchResponse,
} from '../api-request.ts';
import type { HandlerContext, ResourceRequest } from './handler-context.ts';
import {
  invalidResourceVersionMessage,
  parseListOptions,
  parseResourceVersion,
  tooLargeResourceVersion,
  type ListOptions,
} from './list-options.ts';
import { parseSelection, type ParsedListSelection } from './selection.ts';
import { WatchFeed } from './watch-feed.ts';

/** Time between bookmarks (API-509). */
const BOOKMARK_INTERVAL_MS = 60_000;
/** The last bookmark is sent this long before the watch ends. */
const LAST_BOOKMARK_MS = 2_000;
/** How long a watch waits for a future resourceVersion before it fails. */
const FRESH_WAIT_MS = 3_000;
/** The minimum duration of a watch without a timeout. The maximum is twice as long (API-513). */
const LIFE_SECONDS_MIN = 1_800;

export function handleWatch(context: HandlerContext, target: ResourceRequest): WatchResponse {
  const options = parseListOptions(target.request.query, 'watch');
  const selection = parseSelection(target, options);
  const from = parseResourceVersion(options.resourceVersion);
  if (from === undefined) {
    throw statusError('', invalidResourceVersionMessage(options.resourceVersion));
  }
  const lifeSeconds =
    options.timeoutSeconds === undefined || options.timeoutSeconds <= 0
      ? LIFE_SECONDS_MIN + context.random.integer(LIFE_SECONDS_MIN)
      : options.timeoutSeconds;
  const plan = { target, options, selection, from, lifeMs: lifeSeconds * 1000 };
  return {
    kind: 'watch',
    resource: target.resource,
    open: (sink) => new WatchSession(context, plan, sink).open(),
  };
}

interface WatchPlan {
  readonly target: ResourceRequest;
  readonly options: ListOptions;
  readonly selection: ParsedListSelection;
  readonly from: number;
  readonly lifeMs: number;
}

class WatchSession {
  readonly #context: HandlerContext;
  readonly #plan: WatchPlan;
  readonly #sink: ApiWatchSink;
  readonly #timers: { life?: Timer; bookmark?: Timer; fresh?: Timer } = {};
  readonly #feed: WatchFeed;
  #ended = false;

  constructor(context: HandlerContext, plan: WatchPlan, sink: ApiWatchSink) {
    this.#context = context;
    this.#plan = plan;
    this.#sink = sink;
    this.#feed = new WatchFeed({
      store: context.store,
      selection: plan.selection,
      sink,
      end: (error) => (error === undefined ? this.#end() : this.#fail(error)),
    });
  }

  open(): OpenWatch {
    const { store, clock } = this.#context;
    if (this.#plan.from <= store.revision) this.#follow();
    else this.#timers.fresh = clock.schedule(FRESH_WAIT_MS, () => this.#follow());
    if (!this.#ended) this.#setTimers();
    return { stop: () => this.#release(), resume: () => this.#feed.resume() };
  }

  #follow(): void {
    const { options, from } = this.#plan;
    const { revision } = this.#context.store;
    if (this.#plan.from > revision) {
      // The store may have been recreated and never reach the requested revision, so the client has
      // to list again. The response headers are already sent, so the error is reported as an event.
      this.#endWith(tooLargeResourceVersion(this.#plan.from, revision).status);
      return;
    }
    if (options.sendInitialEvents ?? from === 0) this.#feed.startWithAll((at) => this.#lastOf(at));
    else this.#feed.startAfter(from === 0 ? revision : from);
  }

  /** API-510: the bookmark that ends the initial events. */
  #lastOf(revision: number): ApiWatchEvent[] {
    const { sendInitialEvents, allowWatchBookmarks } = this.#plan.options;
    if (sendInitialEvents !== true || !allowWatchBookmarks) return [];
    return [this.#bookmark(revision, { [INITIAL_EVENTS_END]: 'true' })];
  }

  #setTimers(): void {
    const { clock } = this.#context;
    const { lifeMs, options } = this.#plan;
    this.#timers.life = clock.schedule(lifeMs, () => this.#end());
    if (!options.allowWatchBookmarks) return;
    const endMs = monotonicMs(clock) + lifeMs;
    const arm = () => {
      const leftMs = endMs - LAST_BOOKMARK_MS - monotonicMs(clock);
      if (leftMs <= 0) return;
      this.#timers.bookmark = clock.schedule(Math.min(BOOKMARK_INTERVAL_MS, leftMs), () => {
        // The store delivers events in the event loop turn that publishes them, so a bookmark at
        // its revision skips no event.
        if (this.#feed.isCurrent) this.#deliver([this.#bookmark(this.#context.store.revision)]);
        if (!this.#ended) arm();
      });
    };
    arm();
  }

  /**
   * API-509: builds a bookmark event, whose object has only a kind, a resourceVersion and optional
   * annotations.
   */
  #bookmark(revision: number, annotations?: Record<string, string>): ApiWatchEvent {
    const { resource } = this.#plan.target;
    const metadata = {
      resourceVersion: String(revision),
      ...(annotations === undefined ? {} : { annotations }),
    };
    const { kind, custom, model } = resource;
    const rest = custom ? {} : zeroValuedFields(model);
    const object = { ...rest, apiVersion: groupVersion(resource), kind, metadata };
    return { type: 'BOOKMARK', stored: asSynthesizedObject(object) };
  }

  #deliver(events: readonly ApiWatchEvent[]): void {
    if (events.length > 0 && !this.#ended) this.#sink.events(events);
  }

  /** API-514: a compacted revision gives one ERROR event. */
  #fail(error: unknown): void {
    if (!(error instanceof RevisionCompactedError)) {
      return this.#endWith(internalError(errorMessage(error)).status);
    }
    const text = `too old resource version: ${this.#feed.revision} (${error.compactedRevision})`;
    this.#endWith(statusError('Expired', text).status);
  }

  #endWith(status: Status): void {
    this.#deliver([{ type: 'ERROR', stored: asSynthesizedObject(status as never) }]);
    this.#end();
  }

  #end(): void {
    if (this.#ended) return;
    this.#release();
    this.#sink.end();
  }

  #release(): void {
    this.#ended = true;
    this.#feed.stop();
    this.#timers.life?.cancel();
    this.#timers.bookmark?.cancel();
    this.#timers.fresh?.cancel();
  }
}
