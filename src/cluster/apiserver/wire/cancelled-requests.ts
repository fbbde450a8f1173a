// Moves clients that cancel many requests to another HTTP/2 connection, before the protocol library
// of Node.js ends theirs with all its watches: it allows 1,000 cancelled streams at once and 33 a
// second after that, counts silently, and stops counting once the server has asked the client to go
// elsewhere. What is open continues until it ends by itself; requests that were on their way are
// not begun, and clients send them again.
import { constants, type Http2SecureServer, type ServerHttp2Session } from 'node:http2';
import { steadyMs, type Clock } from '../../../core/base/clock.ts';

/** Half of what is allowed: those that arrive after their reply are never shown to us. */
const CANCELLED_MAX = 500;
const FORGIVEN_PER_SECOND = 33;

interface Cancelled {
  count: number;
  sinceMs: number;
}

/** Looks after the connections of a server. */
export function spareConnections(http: Http2SecureServer, clock: Clock): void {
  const bySession = new WeakMap<ServerHttp2Session, Cancelled>();
  http.on('session', (session) => bySession.set(session, { count: 0, sinceMs: steadyMs(clock) }));
  http.on('request', (request) => {
    if (request.httpVersionMajor !== 2) return;
    const { stream } = request;
    const { session } = stream;
    stream.once('close', () => {
      const cancelled = session && bySession.get(session as ServerHttp2Session);
      if (!cancelled || stream.rstCode === constants.NGHTTP2_NO_ERROR) return;
      const nowMs = steadyMs(clock);
      const forgiven = ((nowMs - cancelled.sinceMs) / 1_000) * FORGIVEN_PER_SECOND;
      cancelled.count = Math.max(cancelled.count - forgiven, 0) + 1;
      cancelled.sinceMs = nowMs;
      if (cancelled.count < CANCELLED_MAX || session.destroyed) return;
      session.goaway(constants.NGHTTP2_NO_ERROR);
      bySession.delete(session as ServerHttp2Session);
    });
  });
}
