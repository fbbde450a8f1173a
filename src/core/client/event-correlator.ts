// Deduplicates, aggregates and rate-limits events, as client-go's correlator does. It has no clock;
// each occurrence carries its time.
import type { Event, EventSource, ObjectReference } from '../api/generated/types.ts';
import { formatTime } from '../base/pure/time.ts';
import { TokenBucket } from './rate-limiter.ts';

export interface EventOccurrence {
  readonly timeMs: number;
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
  readonly involvedObject: ObjectReference;
  readonly source: EventSource;
}

/**
 * The record of an Event that was written. The recorder may change `name`, if that name turns out
 * to be taken.
 */
export interface EventRecord {
  name: string;
  count: number;
  readonly firstTimestamp: string;
}

export interface CorrelatedEvent {
  /** False: create `event`. True: only its count, lastTimestamp and message have changed. */
  readonly seen: boolean;
  readonly event: Event;
  readonly record: EventRecord;
}

/** The size of the LRU caches. */
const MEMORY_SIZE = 4096;
/** The number of distinct messages with one reason at which events are combined into one. */
const SIMILAR_MAX = 10;
/** Events count as similar only while the gap between two of them is no longer than this. */
const SIMILAR_WINDOW_MS = 600_000;
/** Events about one object: a burst of 25, then one in five minutes. */
const OBJECT_RATE = { burst: 25, perSecond: 1 / 300 };

export class EventCorrelator {
  readonly #similar = new LruMap<{ messages: Set<string>; lastMs: number }>(MEMORY_SIZE);
  readonly #records = new LruMap<EventRecord>(MEMORY_SIZE);
  readonly #buckets = new LruMap<TokenBucket>(MEMORY_SIZE);
  readonly #newName: (objectName: string, timeMs: number) => string;
  #nowMs = 0;

  constructor({ newName }: { newName: (objectName: string, timeMs: number) => string }) {
    this.#newName = newName;
  }

  /** The event to write, or undefined when the object has had too many. */
  correlate(occurrence: EventOccurrence): CorrelatedEvent | undefined {
    const { timeMs } = occurrence;
    this.#nowMs = timeMs;
    const { key, message } = this.#combine(occurrence);
    const known = this.#records.get(key);
    const record: EventRecord = known ?? {
      name: this.#newName(occurrence.involvedObject.name ?? '', timeMs),
      count: 0,
      firstTimestamp: formatTime(timeMs),
    };
    record.count++;
    this.#records.set(key, record);
    if (!this.#admits(occurrence)) return undefined;
    return {
      seen: known !== undefined,
      event: eventOf({ ...occurrence, message }, record),
      record,
    };
  }

  /**
   * Returns the key under which the event is counted, and the message to record. After many similar
   * events, that is a combined message.
   */
  #combine(occurrence: EventOccurrence): { key: string; message: string } {
    const { timeMs, type, reason, message, involvedObject } = occurrence;
    const group = keyOf(subject(occurrence), type, reason);
    const before = this.#similar.get(group);
    const recent = before !== undefined && timeMs - before.lastMs <= SIMILAR_WINDOW_MS;
    const messages = recent ? before.messages : new Set<string>();
    messages.add(message);
    this.#similar.set(group, { messages, lastMs: timeMs });
    if (messages.size < SIMILAR_MAX) {
      return { key: keyOf(group, involvedObject.fieldPath ?? '', message), message };
    }
    // Drop the oldest message, because the set has reached the threshold and need not grow further.
    for (const oldest of messages) {
      messages.delete(oldest);
      break;
    }
    return { key: group, message: `(combined from similar events): ${message}` };
  }

  #admits(occurrence: EventOccurrence): boolean {
    const key = subject(occurrence);
    const clock = { now: () => this.#nowMs };
    const bucket = this.#buckets.get(key) ?? new TokenBucket({ ...OBJECT_RATE, clock });
    this.#buckets.set(key, bucket);
    return bucket.tryTake();
  }
}

function subject({ source, involvedObject }: EventOccurrence): string {
  const { kind, namespace, name, uid, apiVersion } = involvedObject;
  const object = [kind, namespace, name, uid, apiVersion].map((part) => part ?? '');
  return keyOf(source.component ?? '', source.host ?? '', ...object);
}

function keyOf(...parts: string[]): string {
  return JSON.stringify(parts);
}

function eventOf(occurrence: EventOccurrence, { name, count, firstTimestamp }: EventRecord): Event {
  const { involvedObject, reason, message, type, source, timeMs } = occurrence;
  return {
    apiVersion: 'v1',
    kind: 'Event',
    // Events about cluster-scoped objects live in the default namespace.
    metadata: { name, namespace: involvedObject.namespace ?? 'default' },
    involvedObject,
    reason,
    message,
    type,
    source,
    count,
    firstTimestamp,
    lastTimestamp: formatTime(timeMs),
    reportingComponent: source.component ?? '',
    reportingInstance: source.host ?? '',
  };
}

class LruMap<V> {
  readonly #entries = new Map<string, V>();
  readonly #size: number;

  constructor(size: number) {
    this.#size = size;
  }

  get(key: string): V | undefined {
    const value = this.#entries.get(key);
    if (value !== undefined) this.set(key, value);
    return value;
  }

  set(key: string, value: V): void {
    this.#entries.delete(key);
    this.#entries.set(key, value);
    const [oldest] = this.#entries.keys();
    if (this.#entries.size > this.#size && oldest !== undefined) this.#entries.delete(oldest);
  }
}
