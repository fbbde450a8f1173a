// Proxies requests to extension API servers. Bodies are streamed in both directions, and an
// upgraded connection becomes a pair of pipes.
import { STATUS_CODES, type IncomingMessage } from 'node:http';
import { pipeline, type Duplex, type Writable } from 'node:stream';
import type { UserInfo } from '../api-request.ts';
import { connectionErrorText } from '../wire/connection-failure.ts';
import type { HttpExchange } from '../wire/exchange.ts';
import { proxyRequestHeaders, proxiedHeaders } from '../wire/forwarded-headers.ts';
import { sendText } from '../wire/reply.ts';
import type { RemoteApi } from './remote-apis.ts';
import type { RemoteAnswer, RemoteClient } from './remote-client.ts';

export interface ProxiedRequest {
  readonly exchange: HttpExchange;
  readonly api: RemoteApi;
  readonly user: UserInfo;
  readonly sourceIP: string;
}

const SWITCHING_PROTOCOLS = 101;
const UNAVAILABLE = 503;
const BAD_GATEWAY = 502;
const NO_REDIRECT = 'the backend attempted to redirect this request, which is not permitted';

/**
 * Sends the request to the other server. Resolves with the response headers, or with undefined if
 * the caller has already received an error.
 */
export async function forwardToRemote(
  client: RemoteClient,
  { exchange, api, user, sourceIP }: ProxiedRequest,
): Promise<RemoteAnswer | undefined> {
  const { method, headers, hasBody, body } = exchange;
  const endpoint = whereIs(client, api);
  if (!endpoint) {
    await sendText(exchange, UNAVAILABLE, 'service unavailable\n');
    return undefined;
  }
  const path = plainPath(exchange.path);
  const upgrade = exchange.upgrade ? { connection: 'Upgrade', upgrade: headers.upgrade } : {};
  const call = {
    method,
    uri: path + exchange.uri.slice(exchange.path.length),
    user,
    headers: { ...proxyRequestHeaders({ forwarded: { headers, sourceIP }, path }), ...upgrade },
    ...(hasBody && !exchange.upgrade ? { body } : {}),
    signal: exchange.signal(),
  };
  try {
    return await client.send(api, endpoint, call);
  } catch (error) {
    const why = `error trying to reach service: ${connectionErrorText(error)}`;
    if (!exchange.reply.headersSent) await sendText(exchange, UNAVAILABLE, `${why}\n`);
    return undefined;
  }
}

function whereIs(client: RemoteClient, api: RemoteApi) {
  if (!api.isAvailable) return undefined;
  try {
    return client.locate(api);
  } catch {
    return undefined;
  }
}

/** Normalizes the path, so that both servers interpret an escaped slash in the same way. */
function plainPath(path: string): string {
  if (!path.includes('%')) return path;
  return encodeURI(decodeURIComponent(path)).replace(/[?#]/g, encodeURIComponent);
}

/**
 * Forwards the response to the caller. The returned `stop` aborts the body or the upgraded
 * connection.
 */
export function forwardResponse(exchange: HttpExchange, answer: RemoteAnswer): { stop(): void } {
  const { message, upgraded } = answer;
  const stop = () => void (upgraded?.socket ?? message).destroy();
  if (isRedirect(message)) {
    stop();
    void sendText(exchange, BAD_GATEWAY, NO_REDIRECT);
  } else if (upgraded && exchange.upgrade) {
    exchange.reply.statusCode = message.statusCode ?? SWITCHING_PROTOCOLS;
    join(exchange.upgrade, { message, ...upgraded });
  } else {
    const { reply } = exchange;
    reply.writeHead(message.statusCode ?? BAD_GATEWAY, proxiedHeaders(message.headers));
    reply.flushHeaders();
    // If the remote stream fails, the reply ends early, so the caller notices the error.
    pipeline(message, reply as unknown as Writable, () => {});
  }
  return { stop };
}

function isRedirect({ statusCode = 0, headers }: IncomingMessage): boolean {
  return statusCode >= 300 && statusCode < 400 && (headers.location ?? '') !== '';
}

/** Completes a protocol upgrade, and pipes the two sockets into each other. */
function join(
  caller: NonNullable<HttpExchange['upgrade']>,
  { message, socket, head }: { message: IncomingMessage; socket: Duplex; head: Buffer },
): void {
  caller.release();
  const { statusCode = SWITCHING_PROTOCOLS, rawHeaders } = message;
  const lines = [`HTTP/1.1 ${statusCode} ${STATUS_CODES[statusCode]}`];
  for (let at = 0; at < rawHeaders.length; at += 2) {
    lines.push(`${rawHeaders[at]}: ${rawHeaders[at + 1]}`);
  }
  caller.socket.write(`${lines.join('\r\n')}\r\n\r\n`, 'latin1');
  if (head.length > 0) caller.socket.write(head);
  if (caller.head.length > 0) socket.write(caller.head);
  // Treat a connection reset by the remote server as a normal close.
  socket.on('error', () => {});
  socket.pipe(caller.socket).pipe(socket);
  socket.once('close', () => caller.socket.end());
  caller.socket.once('close', () => socket.destroy());
}
