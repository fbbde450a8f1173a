// Writes a watch: one JSON line per event (API-508), from the bytes the store holds, as fast as the
// caller reads.
import type { OutgoingHttpHeaders } from 'node:http';
import type { Clock } from '../../../core/base/clock.ts';
import type {
  ApiWatchEvent,
  ApiWatchSink,
  OpenWatch,
  StoredObject,
  WatchResponse,
} from '../api-request.ts';
import type { Reply } from './reply.ts';

/** Backpressure starts when this many bytes are buffered for a client. */
const WATCH_BACKLOG_BYTES_MAX = 128 * 1024;
/** How long a caller may take to read what was sent before the end, in milliseconds. */
const DRAIN_MS = 10_000;

/** Encodes an event's object in the negotiated representation. */
export type EncodeWatchObject = (stored: StoredObject, type: ApiWatchEvent['type']) => Buffer;

const END = Buffer.from('}\n');
const heads = new Map<string, Buffer>();

function headOf(type: string): Buffer {
  const known = heads.get(type);
  if (known) return known;
  const made = Buffer.from(`{"type":"${type}","object":`);
  heads.set(type, made);
  return made;
}

function frame(events: readonly ApiWatchEvent[], encode: EncodeWatchObject): Buffer {
  return Buffer.concat(
    events.flatMap(({ type, stored }) => [headOf(type), encode(stored, type), END]),
  );
}

/** Caches the last encoded event, which many watchers receive in the same event loop turn. */
let lastTold: { readonly event: ApiWatchEvent; readonly line: Buffer } | undefined;

export const encodePlain: EncodeWatchObject = ({ encoded }) => encoded;

function linesOf(events: readonly ApiWatchEvent[], encode: EncodeWatchObject): Buffer {
  const [event] = events;
  if (encode !== encodePlain || !event || events.length > 1) return frame(events, encode);
  const { type, stored } = event;
  if (lastTold?.event.stored.encoded === stored.encoded && lastTold.event.type === type)
    return lastTold.line;
  const line = frame(events, encode);
  lastTold = { event, line };
  return line;
}

export interface WatchWriterOptions {
  readonly reply: Reply;
  readonly encode: EncodeWatchObject;
  readonly clock: Clock;
  /** Writes each event separately, instead of in batches. */
  readonly oneByOne?: boolean;
  /** Additional response headers. */
  readonly headers?: OutgoingHttpHeaders;
}

/**
 * Sends a watch until it ends, the client disconnects or the returned `stop` is called. The stream
 * always closes normally, without an ERROR event.
 */
export function writeWatch(
  response: WatchResponse,
  { reply, encode, clock, oneByOne = false, headers = {} }: WatchWriterOptions,
): { stop(): void } {
  let waiting = 0;
  let over = false;
  let watch: OpenWatch | undefined;
  const release = () => {
    over = true;
    watch?.stop();
    watch = undefined;
  };
  const finish = () => {
    if (over) return;
    release();
    reply.end();
    const timer = clock.schedule(DRAIN_MS, () => reply.destroy());
    reply.on('close', () => timer.cancel());
  };
  const isFull = () => waiting >= WATCH_BACKLOG_BYTES_MAX;
  const write = (events: readonly ApiWatchEvent[]) => {
    const bytes = linesOf(events, encode);
    waiting += bytes.length;
    reply.write(bytes, () => {
      const wasFull = isFull();
      waiting -= bytes.length;
      if (wasFull && !isFull()) watch?.resume?.();
    });
  };
  const sink: ApiWatchSink = {
    events(events) {
      if (over) return;
      if (oneByOne) for (const event of events) write([event]);
      else write(events);
    },
    end: finish,
    isFull,
  };
  reply.writeHead(200, {
    ...headers,
    'content-type': 'application/json',
    'cache-control': 'no-cache, private',
  });
  // Send the headers now, because clients wait for them before they read events (API-508).
  reply.flushHeaders();
  reply.on('close', release);
  watch = response.open(sink);
  if (over) release();
  return { stop: finish };
}
