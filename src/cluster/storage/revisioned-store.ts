// The store logic that all engines share: the published state in memory, pending writes, revisions,
// history and watches. A write is first checked against the pending state, then committed by the
// engine as part of a group, then published to memory and to watches, and finally its promise
// resolves.
import { systemErrorCode } from '../../core/base/errors.ts';
import { silentLogger, type Logger } from '../../core/base/logger.ts';
import { assert, assertDefined } from '../../core/base/pure/assert.ts';
import { checkState } from './check-state.ts';
import { CommitQueue, nextEventLoopTurn } from './commit-queue.ts';
import { History, HISTORY_LIMIT_DEFAULT } from './history.ts';
import { KeyIndex } from './key-index.ts';
import { listAtRevision } from './list-at.ts';
import { planCommit, type PlannedCommit } from './plan-commit.ts';
import { replay } from './replay.ts';
import { EMPTY_HEAD, type StoreEngine } from './store-engine.ts';
import { StoreKeyError, StoreStoppedError, StoreWriteError } from './store-errors.ts';
import {
  KeyNotFoundError,
  RevisionFutureError,
  RevisionMismatchError,
  type ListOptions,
  type ListResult,
  type Store,
  type StoredEntry,
  type StoreEvent,
  type ValueEncoder,
  type Watch,
  type WatchSink,
  type WriteCondition,
} from './store.ts';
import { WatchHub } from './watch-hub.ts';

export interface RevisionedStoreOptions {
  engine: StoreEngine;
  /** The maximum number of events in the history. Default: `HISTORY_LIMIT_DEFAULT`. */
  historyLimit?: number;
  logger?: Logger;
  /** How long writes gather before they are committed; default: a turn of the event loop. */
  nextTurn?: () => Promise<void>;
}

/** The maximum key length. Valid Kubernetes names produce keys of at most about 800 bytes. */
const KEY_BYTES_MAX = 1024;

interface Write {
  kind: 'write';
  event: StoreEvent;
  resolve: (entry: StoredEntry) => void;
  reject: (error: unknown) => void;
}

interface Compaction {
  kind: 'compaction';
  revision: number;
  resolve: () => void;
  reject: (error: unknown) => void;
}

type Item = Write | Compaction;

interface WriteRequest {
  type: StoreEvent['type'];
  key: string;
  encode: ValueEncoder;
  condition: WriteCondition;
}

export class RevisionedStore implements Store {
  readonly #engine: StoreEngine;
  readonly #historyLimit: number;
  readonly #hub: WatchHub;
  readonly #queue: CommitQueue<Item>;
  /** Newest pending event of each key that has one. */
  readonly #pending = new Map<string, StoreEvent>();
  /** The callbacks that wait for each pending event to settle. */
  readonly #waiting = new Map<StoreEvent, (() => void)[]>();
  #index = new KeyIndex<StoredEntry>();
  #history = new History({ events: [], ...EMPTY_HEAD });
  #head = EMPTY_HEAD;
  /** The group that the engine is committing. */
  #committing: PlannedCommit | undefined;
  /** Newest revision given to a write, pending ones and failed ones included. */
  #assignedRevision = 0;
  #running = false;
  #stopping: Promise<void> | undefined;

  constructor(options: RevisionedStoreOptions) {
    const { engine, historyLimit, logger = silentLogger, nextTurn = nextEventLoopTurn } = options;
    this.#engine = engine;
    this.#historyLimit = historyLimit ?? HISTORY_LIMIT_DEFAULT;
    this.#hub = new WatchHub(logger);
    this.#queue = new CommitQueue({
      commit: (group) => this.#commit(group),
      publish: (group) => this.#publish(group),
      fail: (lost, error) => this.#fail(lost, error),
      nextTurn,
      groupLength: (waiting) => this.#groupLength(waiting),
      isRefusal,
      restsOn,
    });
  }

  async start(): Promise<void> {
    assert(!this.#running && !this.#stopping, 'a store starts once');
    const contents = await this.#engine.open();
    try {
      const { entries, events } = replay(contents);
      this.#index = new KeyIndex(entries);
      this.#history = new History({ events, ...contents.head });
    } catch (error) {
      await this.#engine.close();
      throw error;
    }
    this.#head = contents.head;
    this.#assignedRevision = contents.head.revision;
    this.#running = true;
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  get revision(): number {
    return this.#history.revision;
  }

  get compactedRevision(): number {
    return this.#history.compactedRevision;
  }

  get(key: string): StoredEntry | undefined {
    return this.#index.get(key);
  }

  getLatest(key: string): StoredEntry | undefined {
    const event = this.#pending.get(key);
    if (!event) return this.#index.get(key);
    return event.type === 'put' ? event.entry : undefined;
  }

  list(prefix: string, options: ListOptions = {}): ListResult {
    return listAtRevision({ index: this.#index, history: this.#history }, prefix, options);
  }

  count(prefix: string): number {
    return this.#index.range({ prefix, limit: 0 }).total;
  }

  put(key: string, encode: ValueEncoder, condition: WriteCondition = {}): Promise<StoredEntry> {
    return this.#write({ type: 'put', key, encode, condition });
  }

  delete(key: string, encode: ValueEncoder, condition: WriteCondition = {}): Promise<StoredEntry> {
    return this.#write({ type: 'delete', key, encode, condition });
  }

  watch(prefix: string, afterRevision: number, sink: WatchSink): Watch {
    if (!this.#running) throw new StoreStoppedError();
    const missed = this.#history
      .after(afterRevision)
      .filter((event) => event.entry.key.startsWith(prefix));
    return this.#hub.watch(prefix, sink, missed);
  }

  async compact(revision: number): Promise<void> {
    if (!this.#running) throw new StoreStoppedError();
    if (revision > this.revision) throw new RevisionFutureError(revision, this.revision);
    if (revision <= this.compactedRevision) return;
    await new Promise<void>((resolve, reject) => {
      this.#queue.add({ kind: 'compaction', revision, resolve, reject });
    });
  }

  check(): void {
    checkState({
      index: this.#index,
      events: this.#history.between(this.#head.compactedRevision, this.#head.revision),
      head: this.#head,
      pending: this.#pending,
      committing: this.#committing,
      stored: this.#running ? this.#engine.read() : undefined,
    });
  }

  async #stop(): Promise<void> {
    if (!this.#running) return;
    this.#running = false;
    await this.#queue.idle();
    this.#hub.end();
    await this.#engine.close();
  }

  settled(key: string): Promise<void> {
    const event = this.#pending.get(key);
    if (!event) return Promise.resolve();
    return new Promise((resolve) => {
      const waiting = this.#waiting.get(event);
      if (waiting) waiting.push(resolve);
      else this.#waiting.set(event, [resolve]);
    });
  }

  // This method enqueues the write synchronously. It is async only so that errors become
  // rejections.
  async #write(request: WriteRequest): Promise<StoredEntry> {
    const event = this.#decide(request);
    this.#assignedRevision = event.entry.revision;
    this.#pending.set(request.key, event);
    return new Promise((resolve, reject) => {
      this.#queue.add({ kind: 'write', event, resolve, reject });
    });
  }

  #decide({ type, key, encode, condition: { ifRevision } }: WriteRequest): StoreEvent {
    if (!this.#running) throw new StoreStoppedError();
    assertKey(key);
    const previous = this.getLatest(key);
    if (type === 'delete' && !previous) throw new KeyNotFoundError(`${key} does not exist`);
    if (ifRevision !== undefined && ifRevision !== (previous?.revision ?? 0)) {
      throw new RevisionMismatchError(key, previous);
    }
    const revision = this.#assignedRevision + 1;
    const value = encode(revision);
    assert(this.#assignedRevision === revision - 1, 'an encode function must not write');
    const createRevision = previous?.createRevision ?? revision;
    return { type, entry: { key, value, revision, createRevision }, previous };
  }

  /** On a full disk, each write is committed or refused separately. */
  #groupLength(waiting: readonly Item[]): number {
    if (this.#engine.isShort) return 1;
    const { groupBytesMax = Infinity } = this.#engine;
    let bytes = 0;
    const next = waiting.findIndex((item) => {
      bytes += item.kind === 'write' ? item.event.entry.value.length : 0;
      return bytes > groupBytesMax;
    });
    return next < 0 ? waiting.length : Math.max(next, 1);
  }

  async #commit(items: readonly Item[]): Promise<void> {
    const wasShort = this.#engine.isShort;
    try {
      await this.#planAndCommit(items);
    } catch (error) {
      // If this commit was the first to find the disk full, its plan still kept history. Plan it
      // again, because it may fit without the history.
      const isOutdated = isRefusal(error) && !wasShort && this.#engine.isShort;
      if (!isOutdated || items.length > 1) throw error;
      await this.#planAndCommit(items);
    }
  }

  async #planAndCommit(items: readonly Item[]): Promise<void> {
    this.#committing = planCommit({
      head: this.#head,
      history: this.#history,
      historyLimit: this.#historyLimit,
      isShort: this.#engine.isShort,
      events: items.flatMap((item) => (item.kind === 'write' ? [item.event] : [])),
      compactRevision: items.reduce(newestCompaction, 0),
    });
    await this.#engine.commit(this.#committing);
  }

  #publish(items: readonly Item[]): void {
    const {
      after,
      appended: events,
      forgetRevision,
    } = assertDefined(this.#committing, 'the committed group');
    this.#committing = undefined;
    this.#head = after;
    for (const event of events) this.#apply(event);
    this.#history.append(events);
    this.#history.forget(forgetRevision);
    this.#hub.publish(events);
    for (const item of items) {
      if (item.kind === 'write') item.resolve(item.event.entry);
      else item.resolve();
    }
  }

  #apply(event: StoreEvent): void {
    const { key } = event.entry;
    if (event.type === 'put') this.#index.set(event.entry);
    else this.#index.delete(key);
    this.#settle(event);
  }

  /** Removes an event from the pending ones, and resolves its waiters. */
  #settle(event: StoreEvent): void {
    const { key } = event.entry;
    if (this.#pending.get(key) === event) this.#pending.delete(key);
    for (const resolve of this.#waiting.get(event) ?? []) resolve();
    this.#waiting.delete(event);
  }

  #fail(lost: readonly Item[], cause: unknown): void {
    this.#committing = undefined;
    const error = new StoreWriteError(cause);
    for (const item of lost) {
      if (item.kind === 'write') this.#settle(item.event);
      item.reject(error);
    }
  }
}

const isRefusal = (error: unknown) => systemErrorCode(error) === 'ENOSPC';

const keyOf = (item: Item) => (item.kind === 'write' ? item.event.entry.key : undefined);

/** True if the item writes the same key as an earlier, failed write. */
function restsOn(item: Item, lost: readonly Item[]): boolean {
  const key = keyOf(item);
  return key !== undefined && lost.some((other) => keyOf(other) === key);
}

function newestCompaction(revision: number, item: Item): number {
  return item.kind === 'compaction' ? Math.max(revision, item.revision) : revision;
}

function assertKey(key: string): void {
  if (key === '') throw new StoreKeyError('it is empty');
  if (Buffer.byteLength(key) > KEY_BYTES_MAX) {
    throw new StoreKeyError(`it is longer than ${KEY_BYTES_MAX} bytes`);
  }
  // Lone surrogates have no UTF-8 form: two such keys could become one.
  if (!key.isWellFormed()) throw new StoreKeyError('it is not well-formed Unicode');
}
