// Serves HTTP/2 and HTTP/1.1 over TLS, on connections that the caller has accepted.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createSecureServer, type Http2SecureServer, type ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import type { Clock } from '../../core/base/clock.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Dispatcher, LongRunningResponse } from './dispatcher.ts';
import { handleUpgrade } from './streaming/upgrade.ts';
import { drainCancellingClients } from './wire/cancelled-requests.ts';
import { createHttpExchange, type HttpExchange } from './wire/exchange.ts';
import { endIdleConnections } from './wire/idle-connections.ts';
import { createLongHeaderFallback } from './wire/long-headers.ts';
import type { Reply } from './wire/reply.ts';
import { handleMalformedRequests } from './wire/unreadable-requests.ts';

/** The server's key and certificate, and the CAs that verify client certificates, all in PEM. */
export interface Tls {
  readonly key: string;
  readonly cert: string;
  readonly ca: string | string[];
}

export interface HttpsServerOptions {
  readonly tls: Tls;
  /** Creates the dispatcher. Called once, on first use. */
  readonly dispatcher: () => Dispatcher;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface HttpsServer {
  accept(socket: Socket): void;
  /** Initializes the server ahead of the first connection. */
  prepare(): void;
  stop(): Promise<void>;
}

/**
 * The most streams that a client may have open on one HTTP/2 connection. Clients open another
 * connection when they need more.
 */
const STREAMS_MAX = 250;
/**
 * The memory limit of one HTTP/2 connection, in MB. It is high because queued replies count towards
 * it, and lists can be large.
 */
const SESSION_MEMORY_MB = 256;
/** How long open requests may take to end when the server stops, in milliseconds. */
const STOP_MS_MAX = 2_000;
/** How long the first request line and its headers may take, in milliseconds, as upstream. */
const HEADERS_MS_MAX = 32_000;
/**
 * The size limit of the request line and headers, in bytes. It is as large as upstream's, because
 * selectors can be long.
 */
const HEADERS_BYTES_MAX = 1024 * 1024;
/**
 * The maximum number of headers, which Node.js limits to 128 by default. Each header counts as at
 * least 32 bytes, so with this value only the size limit applies.
 */
const HEADERS_MAX = HEADERS_BYTES_MAX / 32;
/** Idle HTTP/1.1 connections are kept longer than clients keep theirs (90 s). */
const KEEP_ALIVE_MS = 120_000;

function createHttpServer(tls: Tls, clock: Clock): Http2SecureServer {
  const longHeaders = createLongHeaderFallback(clock);
  const server = createSecureServer({
    ...tls,
    allowHTTP1: true,
    ALPNCallback: ({ protocols }) => longHeaders.choose(protocols),
    handshakeTimeout: HEADERS_MS_MAX,
    requestCert: true,
    // Clients without a valid certificate may still have a token.
    rejectUnauthorized: false,
    maxSessionMemory: SESSION_MEMORY_MB,
    maxHeaderListPairs: HEADERS_MAX,
    settings: { maxConcurrentStreams: STREAMS_MAX, maxHeaderListSize: HEADERS_BYTES_MAX },
  });
  // The settings for HTTP/1.1.
  Object.assign(server, {
    keepAliveTimeout: KEEP_ALIVE_MS,
    maxHeaderSize: HEADERS_BYTES_MAX,
    maxHeadersCount: HEADERS_MAX,
  });
  longHeaders.watch(server);
  return server;
}

/** Resolves when all `replies` have closed. */
async function emptied(replies: ReadonlySet<Reply>): Promise<void> {
  const closed = Array.from(
    replies,
    (reply) => new Promise<void>((resolve) => reply.on('close', resolve)),
  );
  await Promise.all(closed);
}

/**
 * Closes connections that do not send their headers in time. Node.js enforces this timeout only if
 * the `http` server listens on a socket itself.
 */
function limitHeaderTime(http: Http2SecureServer, clock: Clock): void {
  const timers = new WeakMap<object, { cancel(): void }>();
  http.on('secureConnection', (socket: TLSSocket) => {
    if (socket.alpnProtocol === 'h2') return;
    const timer = clock.schedule(HEADERS_MS_MAX, () => socket.destroy());
    timers.set(socket, timer);
    socket.once('close', () => timer.cancel());
  });
  const arrived = ({ socket }: { readonly socket: object }) => timers.get(socket)?.cancel();
  http.on('request', arrived);
  http.on('upgrade', arrived);
}

/** The open connections and responses, which have to be ended when the server stops. */
interface Open {
  /** All connections, including those that are still in the TLS handshake. */
  readonly connections: Set<Socket>;
  readonly sockets: Set<TLSSocket>;
  readonly sessions: Set<ServerHttp2Session>;
  readonly running: Set<LongRunningResponse>;
  readonly replies: Set<Reply>;
}

function nothingOpen(): Open {
  return {
    connections: new Set(),
    sockets: new Set(),
    sessions: new Set(),
    running: new Set(),
    replies: new Set(),
  };
}

function trackOpen(http: Http2SecureServer, open: Open): void {
  http.on('secureConnection', (socket: TLSSocket) => {
    open.sockets.add(socket);
    socket.once('close', () => open.sockets.delete(socket));
  });
  http.on('session', (session) => {
    open.sessions.add(session);
    session.once('close', () => open.sessions.delete(session));
  });
}

function serveHttp(
  http: Http2SecureServer,
  { dispatcher, clock, open }: { dispatcher: Dispatcher; clock: Clock; open: Open },
): void {
  const track = (exchange: HttpExchange) => (long: LongRunningResponse) => {
    open.running.add(long);
    exchange.onClose(() => open.running.delete(long));
  };
  http.on('request', (request, reply) => {
    const exchange = createHttpExchange(request, reply);
    open.replies.add(exchange.reply);
    exchange.onClose(() => open.replies.delete(exchange.reply));
    void dispatcher.handle(exchange, track(exchange));
  });
  http.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    handleUpgrade({ request, socket, head }, { dispatcher, clock, track });
  });
}

/** Closes everything gracefully, and by force after a timeout. */
async function endOpen(open: Open, clock: Clock): Promise<void> {
  const { connections, sockets, sessions, running, replies } = open;
  for (const long of running) long.stop();
  // Sends GOAWAY; open streams may still finish.
  for (const session of sessions) session.close();
  const timer = clock.schedule(STOP_MS_MAX, () => {
    for (const socket of sockets) socket.destroy();
  });
  await emptied(replies);
  const gone = Array.from(sockets, (socket) => once(socket, 'close'));
  for (const socket of sockets) socket.destroySoon();
  await Promise.all(gone);
  timer.cancel();
  for (const connection of connections) connection.destroy();
}

export function createHttpsServer({
  tls,
  dispatcher,
  clock,
  logger,
}: HttpsServerOptions): HttpsServer {
  const open = nothingOpen();
  const wire = () => {
    const http = createHttpServer(tls, clock);
    trackOpen(http, open);
    limitHeaderTime(http, clock);
    endIdleConnections(http, clock);
    drainCancellingClients(http, clock);
    handleMalformedRequests(http, clock);
    serveHttp(http, { dispatcher: dispatcher(), clock, open });
    return http;
  };
  let http: Http2SecureServer | undefined;
  // Create the server on first use, because Node.js reads its hundred bundled CAs as soon as it is
  // given our CA, which is slow.
  const wired = () => (http ??= wire());
  return {
    accept(socket) {
      socket.on('error', (error) => logger.debug('connection lost', { error: error.message }));
      open.connections.add(socket);
      socket.once('close', () => open.connections.delete(socket));
      wired().emit('connection', socket);
    },
    prepare: () => void wired(),
    stop: () => endOpen(open, clock),
  };
}
