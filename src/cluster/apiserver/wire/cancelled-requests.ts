// Sends GOAWAY to clients that cancel many requests, before nghttp2 closes their connection with
// all its watches. nghttp2 allows a burst of 1,000 stream resets and then 33 a second, and stops
// counting after a GOAWAY. Open streams continue, and clients retry the requests that were in
// flight.
import { constants, type Http2SecureServer, type ServerHttp2Session } from 'node:http2';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';

/**
 * The number of cancelled requests that triggers a GOAWAY. It is half of nghttp2's limit, because
 * we do not see resets that arrive after the reply.
 */
const CANCELLED_MAX = 500;
const FORGIVEN_PER_SECOND = 33;

interface Cancelled {
  count: number;
  sinceMs: number;
}

export function drainCancellingClients(http: Http2SecureServer, clock: Clock): void {
  const bySession = new WeakMap<ServerHttp2Session, Cancelled>();
  http.on('session', (session) =>
    bySession.set(session, { count: 0, sinceMs: monotonicMs(clock) }),
  );
  http.on('request', (request) => {
    if (request.httpVersionMajor !== 2) return;
    const { stream } = request;
    const { session } = stream;
    stream.once('close', () => {
      const cancelled = session && bySession.get(session as ServerHttp2Session);
      if (!cancelled || stream.rstCode === constants.NGHTTP2_NO_ERROR) return;
      const nowMs = monotonicMs(clock);
      const forgiven = ((nowMs - cancelled.sinceMs) / 1_000) * FORGIVEN_PER_SECOND;
      cancelled.count = Math.max(cancelled.count - forgiven, 0) + 1;
      cancelled.sinceMs = nowMs;
      if (cancelled.count < CANCELLED_MAX || session.destroyed) return;
      session.goaway(constants.NGHTTP2_NO_ERROR);
      bySession.delete(session as ServerHttp2Session);
    });
  });
}
