// Sends an error response for a malformed HTTP request. Closing a socket with unread data would
// discard that response, so the client gets time to read it and disconnect.
import type { Http2SecureServer } from 'node:http2';
import type { Duplex } from 'node:stream';
import type { Clock } from '../../../core/base/clock.ts';

/** How long the caller may take to hang up, in milliseconds. */
const READ_MS_MAX = 2_000;

/** The parser errors that have a more specific status than 400. */
const STATUS: Readonly<Record<string, string>> = {
  HPE_HEADER_OVERFLOW: '431 Request Header Fields Too Large',
};

interface Reply {
  readonly headersSent: boolean;
  readonly writableEnded: boolean;
}

const isHalfSaid = (reply?: Reply) => reply?.headersSent && !reply.writableEnded;

/** Installs the error responses for HTTP/1.1. HTTP/2 reports malformed requests in its own way. */
export function handleMalformedRequests(http: Http2SecureServer, clock: Clock): void {
  const answered = new WeakSet<Duplex>();
  /** Connections on which the reply to an earlier request is under way. */
  const busy = new WeakMap<object, Reply>();
  http.on('request', (request, reply) => {
    if (request.httpVersionMajor === 1) busy.set(request.socket, reply);
  });
  http.on('clientError', (error: NodeJS.ErrnoException, socket: Duplex) => {
    // The parser also reports an error for each later chunk.
    if (answered.has(socket)) return;
    answered.add(socket);
    if (!error.code?.startsWith('HPE_') || !socket.writable || isHalfSaid(busy.get(socket))) {
      socket.destroy();
      return;
    }
    const status = STATUS[error.code] ?? '400 Bad Request';
    socket.end(`HTTP/1.1 ${status}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n`);
    const timer = clock.schedule(READ_MS_MAX, () => socket.destroy());
    socket.once('close', () => timer.cancel());
  });
}
