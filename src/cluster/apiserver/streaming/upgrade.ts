// Upgrade requests: exec, attach and port-forward (API-730 … API-754), and logs and watches over
// WebSocket. Errors before the switch are ordinary Status replies (API-739).
import { ServerResponse, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { badRequest } from '../../../core/api/meta/status-error.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { WEBHOOK_TUNNEL_PROTOCOL } from '../../../core/base/webhook-line.ts';
import type { WebhookTunnelResponse } from '../api-request.ts';
import type { Dispatcher, LongRunningResponse } from '../dispatcher.ts';
import { createHttpExchange, type HttpExchange } from '../wire/exchange.ts';
import { send } from '../wire/reply.ts';
import {
  acceptWebSocket,
  isWebSocket,
  type PendingUpgrade,
  type StreamingContext,
} from './connection.ts';
import { acceptMessageSocket } from './message-reply.ts';
import { serveLog } from './serve-log.ts';
import { servePortForward } from './serve-port-forward.ts';
import { serveProcess } from './serve-process.ts';

/** The arguments of the server's `upgrade` event. */
export interface UpgradeRequest {
  readonly request: IncomingMessage;
  readonly socket: Duplex;
  /** Bytes already received after the request headers. */
  readonly head: Buffer;
}

export interface UpgradeContext {
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  /** Tracks a long-running response until the exchange is over. */
  readonly track: (exchange: HttpExchange) => (running: LongRunningResponse) => void;
}

async function serve(
  dispatcher: Dispatcher,
  connection: PendingUpgrade,
  context: StreamingContext,
): Promise<void> {
  const response = await dispatcher.ask(connection.exchange);
  if (response.kind === 'process') return serveProcess(response, connection, context);
  if (response.kind === 'portforward') return servePortForward(response, connection, context);
  if (response.kind === 'line') return serveWebhookLine(response, connection, context);
  if (response.kind === 'stream') return serveLog(response.stream, connection, context);
  // A pod that is not scheduled yet has no log, so reply without upgrading.
  if (response.kind === 'plain') {
    return await send(connection.exchange, response.code, { body: response.body, headers: {} });
  }
  throw badRequest('this path offers no upgrade');
}

/**
 * Handles an upgrade request. Paths without a streaming protocol, and watches, go to the ordinary
 * dispatcher.
 */
export function handleUpgrade(
  { request, socket, head }: UpgradeRequest,
  { dispatcher, clock, track }: UpgradeContext,
): void {
  const reply = new ServerResponse(request);
  reply.shouldKeepAlive = false;
  reply.assignSocket(socket as Socket);
  reply.once('finish', () => socket.end());
  // Errors are handled by the close event.
  socket.on('error', () => {});
  const exchange = createHttpExchange(request, reply, socket);
  const context = { clock, track: track(exchange) };
  let released = false;
  const release = () => {
    released = true;
    reply.detachSocket(socket as Socket);
  };
  const connection = { request, socket, head, exchange, release };
  if (!dispatcher.isUpgrade(exchange)) {
    // Do not track the WebSocket, because the watch itself is notified when the server stops.
    const messages = () => acceptMessageSocket(connection, { clock, track: () => {} });
    const acceptor = isWebSocket(connection) ? { acceptMessages: messages } : {};
    const upgrade = { socket, head, release, ...acceptor };
    void dispatcher.handle({ ...exchange, upgrade }, context.track);
    return;
  }
  serve(dispatcher, connection, context).catch((error: unknown) => {
    if (released) socket.destroy();
    else void dispatcher.fail(exchange, error);
  });
}

/** Accepts a webhook tunnel from an operator in development (base/webhook-line.ts). */
async function serveWebhookLine(
  response: WebhookTunnelResponse,
  connection: PendingUpgrade,
  context: StreamingContext,
): Promise<void> {
  const { createWebSocketStream } = await import('ws');
  const webSocket = await acceptWebSocket(connection, WEBHOOK_TUNNEL_PROTOCOL, context);
  const line = createWebSocketStream(webSocket).on('error', () => {});
  // Destroy an unused tunnel when its WebSocket closes, because a stream that nobody reads does not
  // end by itself.
  webSocket.once('close', () => line.readableLength === 0 && line.destroy());
  response.offer(line);
}
