// Closes idle connections, which hold memory and a file descriptor. Clients reconnect as needed.
import type { Http2SecureServer, ServerHttp2Session } from 'node:http2';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';

/**
 * The idle timeout. It is longer than that of clients (90 s), so that the client closes the
 * connection first.
 */
const IDLE_MS_MAX = 120_000;
const POLL_MS = 30_000;

interface Connection {
  /** Requests that are being answered. */
  open: number;
  idleSinceMs: number;
  readonly end: () => void;
}

/**
 * Closes the server's idle connections. The polling timer runs only while there are connections.
 */
export function endIdleConnections(http: Http2SecureServer, clock: Clock): void {
  const connections = new Map<object, Connection>();
  let timer: { cancel(): void } | undefined;

  const look = () => {
    timer = undefined;
    const latestMs = monotonicMs(clock) - IDLE_MS_MAX;
    for (const { open, idleSinceMs, end } of connections.values()) {
      if (open === 0 && idleSinceMs <= latestMs) end();
    }
    if (connections.size > 0) timer = clock.schedule(POLL_MS, look);
  };
  const forget = (key: object) => {
    connections.delete(key);
    if (connections.size > 0) return;
    timer?.cancel();
    timer = undefined;
  };
  const add = (key: Duplex | ServerHttp2Session, end: () => void) => {
    connections.set(key, { open: 0, idleSinceMs: monotonicMs(clock), end });
    key.once('close', () => forget(key));
    timer ??= clock.schedule(POLL_MS, look);
  };

  http.on('secureConnection', (socket: TLSSocket) => {
    if (socket.alpnProtocol !== 'h2') add(socket, () => socket.destroy());
  });
  http.on('session', (session) => add(session, () => session.close()));
  http.on('request', (request, reply) => {
    const key = request.httpVersionMajor === 2 ? request.stream.session : request.socket;
    const connection = key && connections.get(key);
    if (!connection) return;
    connection.open += 1;
    reply.once('close', () => {
      connection.open -= 1;
      connection.idleSinceMs = monotonicMs(clock);
    });
  });
  // Upgraded connections have no idle timeout.
  http.on('upgrade', (_request, socket: Duplex) => forget(socket));
}
