// A request and its response, for both HTTP/1.1 and HTTP/2.
import type { EventEmitter } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import type { Duplex, Readable } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import type { Reply, ReplyContext } from './reply.ts';

export interface HttpExchange extends ReplyContext {
  readonly method: string;
  /** Without the query, still percent-encoded. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** Path and query as they came. */
  readonly uri: string;
  readonly headers: IncomingHttpHeaders;
  /** `host:port` that the caller used. */
  readonly host: string;
  readonly body: Readable;
  /** False if the request headers indicate no body. */
  readonly hasBody: boolean;
  readonly socket: TLSSocket | undefined;
  /** Set when the caller wants to switch to another protocol. */
  readonly upgrade?: {
    readonly socket: Duplex;
    /** Bytes already received after the request headers. */
    readonly head: Buffer;
    /** Detaches the socket from the HTTP response. */
    release(): void;
    /**
     * Upgrades the connection to WebSocket. Each write to the returned reply becomes one text
     * message. Throws if the client has disconnected.
     */
    readonly acceptMessages?: (() => Promise<Reply>) | undefined;
  };
  /** Calls back when the reply is finished or the caller has gone. */
  onClose(listener: () => void): void;
  /** Aborted on close. It is created lazily, because signals are expensive and rarely needed. */
  signal(): AbortSignal;
}

export function asksForWebSocket({ headers }: HttpExchange): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket';
}

/** A shared abort reason, so that each abort does not create an exception with a stack. */
const GONE = new Error('the caller has gone');

/** Whether the request has a body (RFC 9112 section 6.3, RFC 9113 section 8.1). */
function hasBody(request: IncomingMessage | Http2ServerRequest): boolean {
  if ('stream' in request) return !request.stream.endAfterHeaders;
  const { headers } = request;
  return headers['content-length'] !== undefined || headers['transfer-encoding'] !== undefined;
}

/**
 * The request headers. Node.js joins repeated headers with commas and decodes them as latin1, which
 * would corrupt user and group names. Identity headers are therefore kept separate and decoded as
 * UTF-8.
 */
function headersOf(request: IncomingMessage | Http2ServerRequest): IncomingHttpHeaders {
  const { headers, rawHeaders } = request;
  let distinct: IncomingHttpHeaders | undefined;
  for (const name in headers) {
    if (!name.startsWith('impersonate-') && !name.startsWith('x-remote-')) continue;
    distinct ??= { ...headers };
    distinct[name] = rawHeaders
      .filter((_value, index) => index % 2 === 1 && rawHeaders[index - 1]?.toLowerCase() === name)
      .map((value) => Buffer.from(value, 'latin1').toString());
  }
  return distinct ?? headers;
}

/**
 * Reads the request line and headers, and leaves the body unread. The exchange ends when `last`
 * closes. By default `last` is the reply; for an upgrade request it is the socket.
 */
export function createHttpExchange(
  request: IncomingMessage | Http2ServerRequest,
  reply: ServerResponse | Http2ServerResponse,
  last: Pick<EventEmitter, 'once'> = reply,
): HttpExchange {
  const url = request.url ?? '/';
  const question = url.indexOf('?');
  const headers = headersOf(request);
  const closeListeners: (() => void)[] = [];
  let isClosed = false;
  last.once('close', () => {
    isClosed = true;
    for (const listener of closeListeners) listener();
  });
  const onClose = (listener: () => void) => {
    if (isClosed) listener();
    else closeListeners.push(listener);
  };
  return {
    method: request.method ?? 'GET',
    path: question < 0 ? url : url.slice(0, question),
    query: new URLSearchParams(question < 0 ? '' : url.slice(question + 1)),
    uri: url,
    headers,
    host: headers.host ?? String(headers[':authority'] ?? ''),
    body: request,
    hasBody: hasBody(request),
    socket: request.socket as TLSSocket | undefined,
    reply: reply as Reply,
    onClose,
    signal() {
      const gone = new AbortController();
      onClose(() => gone.abort(GONE));
      return gone.signal;
    },
    acceptEncoding: headers['accept-encoding'] as string | undefined,
  };
}
