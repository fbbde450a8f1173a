// Carries many connections over one, as HTTP/2 streams with their own flow control.
import {
  connect,
  createServer,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type Http2Session,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import type { Duplex } from 'node:stream';
import type { Clock } from '../../../core/base/clock.ts';
import { registerAbort } from './flow.ts';

const BREAK = '/break';
const MEBIBYTE = 2 ** 20;
/**
 * The flow control window of a stream. It saturates a fast link with a few milliseconds of latency,
 * and bounds the buffer of a stalled reader.
 */
const STREAM_WINDOW_BYTES = MEBIBYTE;
const SESSION_WINDOW_BYTES = 16 * MEBIBYTE;
const OPTIONS = {
  settings: { initialWindowSize: STREAM_WINDOW_BYTES },
  maxSessionMemory: 1024,
  peerMaxConcurrentStreams: 10_000,
};
const PING_MS = 2000;
/** The number of unanswered ping intervals after which the peer counts as gone. */
const SILENT_PINGS_MAX = 6;

export interface SessionOptions {
  /**
   * If set, the session sends pings on this clock, to detect a connection that was lost without
   * being closed.
   */
  readonly pingClock?: Clock;
}

/** The side that opens streams. */
export function connectSession(wire: Duplex, options: SessionOptions = {}): ClientHttp2Session {
  const session = connect('https://link.invalid', { ...OPTIONS, createConnection: () => wire });
  setUp(session, wire, options);
  return session;
}

export function openStream(
  session: ClientHttp2Session,
  headers: OutgoingHttpHeaders,
): ClientHttp2Stream {
  const stream = session.request(headers);
  // To abort a stream, asks the server to reset it. An HTTP/2 server disconnects a client that
  // resets many streams, and pods may abort any number of connections.
  registerAbort(stream, () => {
    if (session.closed || session.destroyed) return;
    session
      .request({ ':path': BREAK, stream: stream.id }, { endStream: true })
      .on('error', () => {})
      .resume();
    stream.unpipe().resume();
  });
  return stream.on('error', () => {});
}

/** The side that accepts streams. */
export function serveSession(
  wire: Duplex,
  onStream: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void,
  options: SessionOptions = {},
): void {
  const server = createServer(OPTIONS);
  const open = new Map<string, ServerHttp2Stream>();
  server.on('session', (session) => setUp(session, wire, options));
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {});
    if (stream.destroyed || stream.closed) return;
    const isBreak = headers[':path'] === BREAK;
    stream.respond({ ':status': 200 }, { endStream: isBreak });
    if (isBreak) return void open.get(String(headers['stream']))?.destroy(new Error('broken off'));
    const id = String(stream.id);
    open.set(id, stream);
    stream.once('close', () => open.delete(id));
    onStream(stream, headers);
  });
  server.emit('connection', wire);
}

function setUp(session: Http2Session, wire: Duplex, { pingClock }: SessionOptions): void {
  if (pingClock) keepAlive(session, pingClock);
  session.on('error', () => wire.destroy()).once('close', () => wire.destroy());
  session.once('localSettings', () => {
    if (!session.destroyed) session.setLocalWindowSize(SESSION_WINDOW_BYTES);
  });
}

/**
 * Pings the peer to detect a dead connection. Unanswered intervals are counted instead of elapsed
 * time, so that the peer still has time to respond after this machine wakes from sleep.
 */
function keepAlive(session: Http2Session, clock: Clock): void {
  let silent = 0;
  const look = () => {
    if (session.destroyed) return;
    if (++silent > SILENT_PINGS_MAX) return session.destroy(new Error('the peer does not respond'));
    if (silent === 1 && !session.closed)
      session.ping((error) => {
        if (!error) silent = 0;
      });
    timer = clock.schedule(PING_MS, look);
  };
  let timer = clock.schedule(PING_MS, look);
  session.once('close', () => timer.cancel());
}
