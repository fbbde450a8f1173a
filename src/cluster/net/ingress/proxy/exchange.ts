// A client's request and its response, with one interface for HTTP/1.1, upgrades and HTTP/2.
import { ServerResponse, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { constants, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import type { Headers } from '../plan/change-request.ts';
import { sendHeadersNow, withContentLengthLast } from './node-headers.ts';

/** The body and trailers of a response. */
export interface ResponseContent {
  readonly body: Readable;
  /** Known when the body has ended. */
  trailers(): IncomingHttpHeaders;
}

export interface ProxyExchange {
  readonly method: string;
  readonly url: string;
  /** The host and port that the client requested. */
  readonly authority: string;
  readonly headers: IncomingHttpHeaders;
  readonly client: string;
  /** Undefined if the request has no body. */
  readonly body: Readable | undefined;
  /** Present when the client asks for another protocol, such as WebSocket. */
  readonly tunnel?: { readonly socket: Socket; readonly head: Buffer };
  /** Aborted when the response is sent or the client disconnects. */
  readonly ended: AbortSignal;
  isAnswered(): boolean;
  /** Throws for invalid headers. */
  answer(status: number, headers: Headers, content?: ResponseContent | string): void;
  /** Aborts the response, so that the client sees that it is incomplete. */
  breakOff(): void;
}

function closing(stream: Writable): AbortSignal {
  const controller = new AbortController();
  stream.on('error', () => {}).once('close', () => controller.abort(ENDED));
  return controller.signal;
}

/**
 * A shared abort reason. The default is an Error, whose stack trace costs more than the request.
 */
const ENDED = Symbol('ended');

export function http1Exchange(request: IncomingMessage, response: ServerResponse): ProxyExchange {
  const { method = '', url = '', headers, socket } = request;
  const hasBody = 'transfer-encoding' in headers || Number(headers['content-length']) > 0;
  request.on('error', () => {});
  return {
    method,
    url,
    headers,
    authority: headers.host ?? '',
    client: socket.remoteAddress ?? '',
    body: hasBody ? request : undefined,
    ended: closing(response),
    isAnswered: () => response.headersSent,
    answer(status, own, content) {
      response.writeHead(status, withContentLengthLast(own));
      if (typeof content !== 'object') return void response.end(content);
      // Clients of a streamed response, such as server-sent events, need the headers immediately.
      if (!own.has('content-length')) sendHeadersNow(response);
      content.body.pipe(response, { end: false });
      content.body.once('end', () => {
        response.addTrailers(content.trailers());
        response.end();
      });
    },
    breakOff: () => void response.destroy(),
  };
}

/**
 * An exchange for an Upgrade request. Unless a backend accepts the upgrade, the client gets an
 * ordinary response and the connection is closed.
 */
export function upgradeExchange(
  request: IncomingMessage,
  socket: Socket,
  head: Buffer,
): ProxyExchange {
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  response.once('finish', () => socket.destroySoon());
  const tunnel = { socket, head };
  return { ...http1Exchange(request, response), body: undefined, tunnel, ended: closing(socket) };
}

export function http2Exchange(stream: ServerHttp2Stream, all: IncomingHttpHeaders): ProxyExchange {
  const text = (name: string) => all[name]?.toString() ?? '';
  return {
    method: text(':method'),
    url: text(':path'),
    headers: all,
    authority: text(':authority') || text('host'),
    client: stream.session?.socket.remoteAddress ?? '',
    body: stream.endAfterHeaders ? undefined : stream,
    ended: closing(stream),
    isAnswered: () => stream.headersSent || stream.destroyed,
    answer(status, own, content) {
      if (stream.destroyed || stream.closed) return;
      const isStream = typeof content === 'object';
      const options = { endStream: content === undefined, waitForTrailers: isStream };
      stream.respond({ ...Object.fromEntries(own), ':status': status }, options);
      // Node has already ended responses to HEAD and those whose status allows no body.
      if (stream.writableEnded) {
        if (isStream) content.body.resume();
        return;
      }
      if (!isStream) return void stream.end(content);
      stream.once('wantTrailers', () => {
        try {
          stream.sendTrailers(content.trailers());
        } catch {
          stream.close(constants.NGHTTP2_INTERNAL_ERROR);
        }
      });
      content.body.pipe(stream);
    },
    breakOff: () => void stream.destroy(new Error('the response is incomplete')),
  };
}
