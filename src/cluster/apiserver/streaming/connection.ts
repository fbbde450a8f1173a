// The switch from HTTP to WebSocket or SPDY on a connection.
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { WebSocket, WebSocketServer } from 'ws';
import { badRequest, type StatusError } from '../../../core/api/meta/status-error.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { LongRunningResponse } from '../dispatcher.ts';
import { asksForWebSocket, type HttpExchange } from '../wire/exchange.ts';

/** Largest WebSocket message in bytes. */
const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;
const GOING_AWAY = 1001;
/**
 * The interval between pings, and the time that a client has to answer, in milliseconds (API-735).
 */
const PING_MS = 30_000;
const GONE = 'the client has gone';

export interface StreamingContext {
  readonly clock: Clock;
  /** Called for every stream that is open. */
  readonly track: (running: LongRunningResponse) => void;
}

/** An upgrade request, before the protocol switch. */
export interface PendingUpgrade {
  readonly request: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
  readonly exchange: HttpExchange;
  /** Detaches the socket from the HTTP response. */
  readonly release: () => void;
}

/** The members of a comma-separated header. */
export const commaSeparatedValues = (header: string | string[] | undefined): Set<string> =>
  new Set(
    String(header ?? '')
      .split(',')
      .map((part) => part.trim())
      .filter((part) => part !== ''),
  );

/** Closes connections that stop answering pings. A paused socket is not pinged. */
function keepAlive(socket: WebSocket, clock: Clock): void {
  let answered = true;
  socket.on('pong', () => (answered = true));
  const beat = () => {
    if (!answered && !socket.isPaused) return socket.terminate();
    answered = socket.isPaused;
    if (!socket.isPaused) socket.ping();
    timer = clock.schedule(PING_MS, beat);
  };
  let timer = clock.schedule(PING_MS, beat);
  socket.once('close', () => timer.cancel());
}

/** Detaches the socket from HTTP. Throws if the client has already disconnected. */
function takeSocket({ socket, release }: PendingUpgrade): void {
  release();
  if (socket.destroyed) throw new Error(GONE);
}

async function handshake(connection: PendingUpgrade, protocol: string): Promise<WebSocket> {
  const { request, socket, head } = connection;
  const { WebSocketServer: Server } = await import('ws');
  const server: WebSocketServer = new Server({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: MESSAGE_BYTES_MAX,
  });
  // We set this header ourselves, because `ws` rejects "SPDY/3.1+portforward.k8s.io" as malformed.
  delete request.headers['sec-websocket-protocol'];
  server.on('headers', (lines) => {
    if (protocol !== '') lines.push(`Sec-WebSocket-Protocol: ${protocol}`);
  });
  takeSocket(connection);
  return new Promise((resolve, reject) => {
    socket.once('close', () => reject(new Error(GONE)));
    server.handleUpgrade(request, socket, head, (webSocket) => {
      // Ignore protocol errors here. They close the socket, and callers handle the close event.
      webSocket.on('error', () => {});
      resolve(webSocket);
    });
  });
}

/** Switches a raw socket to SPDY/3.1 with the given stream protocol. */
export function acceptSpdy(connection: PendingUpgrade, protocol: string): Duplex {
  const { socket, head } = connection;
  takeSocket(connection);
  const lines = [
    'HTTP/1.1 101 Switching Protocols',
    'Connection: Upgrade',
    'Upgrade: SPDY/3.1',
    `X-Stream-Protocol-Version: ${protocol}`,
  ];
  socket.write(`${lines.join('\r\n')}\r\n\r\n`);
  if (head.length > 0) socket.unshift(head);
  return socket;
}

/** Switches to WebSocket with the given subprotocol; the empty string: none. */
export async function acceptWebSocket(
  connection: PendingUpgrade,
  protocol: string,
  { clock, track }: StreamingContext,
): Promise<WebSocket> {
  const webSocket = await handshake(connection, protocol);
  keepAlive(webSocket, clock);
  track({ stop: () => webSocket.close(GOING_AWAY) });
  return webSocket;
}

/** 400 for a client that offers nothing we speak. */
export function unsupportedProtocols(offered: ReadonlySet<string>): StatusError {
  return badRequest(`unable to upgrade: unsupported subprotocols: ${[...offered].join(', ')}`);
}

/** True when the client asks for WebSocket, false for SPDY. */
export function isWebSocket({ exchange }: Pick<PendingUpgrade, 'exchange'>): boolean {
  return asksForWebSocket(exchange);
}
