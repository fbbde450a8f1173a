// For tests: a watch sink that records its events as strings, and helpers for string values.
import type { StoreEvent, WatchSink } from '../store.ts';

export interface RecordingSink extends WatchSink {
  /** For each call of `events`, the events formatted by eventText(). */
  groups: string[][];
  /** The error argument of each call of `end`. */
  ends: (Error | undefined)[];
}

export function recordingSink(): RecordingSink {
  const groups: string[][] = [];
  const ends: (Error | undefined)[] = [];
  return {
    groups,
    ends,
    events: (events) => void groups.push(events.map(eventText)),
    end: (error) => void ends.push(error),
  };
}

/** Formats an event: `put /a@4 new was @1 old`, `delete /a@5 last was @4 new`. */
export function eventText({ type, entry, previous }: StoreEvent): string {
  const was = previous ? ` was @${previous.revision} ${previous.value.toString()}` : '';
  return `${type} ${entry.key}@${entry.revision} ${entry.value.toString()}${was}`;
}

/** An encoder that returns the bytes of `value`, whatever the revision. */
export function textEncoder(value: string): () => Buffer {
  return () => Buffer.from(value);
}
