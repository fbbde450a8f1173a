// Works around nghttp2's limit of 64 kB for a header value, which a long `kubectl get --selector`
// can exceed. nghttp2 then abandons the connection. Node.js 22 and later report the error and close
// the connection. In earlier versions the connection would hang, so we detect that and close it.
// New connections then get HTTP/1.1 for a while, so that the client's retry succeeds.
import type { Http2SecureServer, ServerHttp2Session } from 'node:http2';
import { monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import { systemErrorCode } from '../../../core/base/errors.ts';

const LOOK_EVERY_MS = 250;
/** The shorter polling interval while a connection is suspect. */
const LOOK_AGAIN_MS = 50;
/**
 * How many checks must find our ping unsent before the connection counts as stuck. A single failed
 * check may only mean that the client is busy.
 */
const STUCK_MAX = 2;
const PLAIN_MS = 10_000;
/** The error code when nghttp2 rejects its input. Other codes come from the socket. */
const GIVEN_UP = 'ERR_HTTP2_ERROR';

interface Look {
  /** The ID of the last stream that nghttp2 has delivered. */
  lastRequest: number;
  /** The socket's count of written bytes when we sent a ping; undefined if no ping is pending. */
  bytesWritten: number | undefined;
  stuck: number;
}

export interface LongHeaderFallback {
  /** Chooses the protocol of a new connection. */
  choose(offered: readonly string[]): string | undefined;
  watch(http: Http2SecureServer): void;
}

export function createLongHeaderFallback(clock: Clock): LongHeaderFallback {
  const looks = new Map<ServerHttp2Session, Look>();
  let plainUntilMs = -Infinity;
  let timer: Timer | undefined;

  const preferPlain = () => {
    plainUntilMs = monotonicMs(clock) + PLAIN_MS;
  };
  const lookAll = () => {
    timer = undefined;
    let isAnySuspect = false;
    for (const [session, look] of looks) {
      const state = judge(session, look);
      if (state === 'suspect') isAnySuspect = true;
      if (state !== 'given up') continue;
      preferPlain();
      session.destroy();
    }
    if (looks.size === 0) return;
    timer = clock.schedule(isAnySuspect ? LOOK_AGAIN_MS : LOOK_EVERY_MS, lookAll);
  };
  return {
    choose(offered) {
      const isPlain = monotonicMs(clock) < plainUntilMs;
      const wanted = isPlain ? ['http/1.1', 'h2'] : ['h2', 'http/1.1'];
      return wanted.find((protocol) => offered.includes(protocol));
    },
    watch(http) {
      http.on('session', (session) => {
        looks.set(session, { lastRequest: 0, bytesWritten: undefined, stuck: 0 });
        timer ??= clock.schedule(LOOK_EVERY_MS, lookAll);
        session.once('close', () => looks.delete(session));
        session.on('error', (error) => {
          if (systemErrorCode(error) === GIVEN_UP) preferPlain();
        });
        // Node.js 20.19.0 reports the failure as a frame error on a stream that it never delivered.
        session.on('frameError', (_type, _code, id) => {
          if (id > (looks.get(session)?.lastRequest ?? id)) preferPlain();
        });
        session.on('stream', ({ id = 0 }) => {
          const look = looks.get(session);
          if (look) look.lastRequest = id;
        });
      });
    },
  };
}

/**
 * Checks whether nghttp2 has abandoned a connection. The connection is suspect if nghttp2 has begun
 * a stream without delivering it, and counts as abandoned if a ping is not written to the socket
 * either.
 */
function judge(session: ServerHttp2Session, look: Look): 'well' | 'suspect' | 'given up' {
  if (session.destroyed || (session.state.lastProcStreamID ?? 0) <= look.lastRequest) {
    look.bytesWritten = undefined;
    return 'well';
  }
  const { bytesWritten } = session.socket;
  if (look.bytesWritten === undefined) {
    look.bytesWritten = bytesWritten;
    look.stuck = 0;
    session.ping(() => {});
    return 'suspect';
  }
  if (bytesWritten === look.bytesWritten) {
    return ++look.stuck >= STUCK_MAX ? 'given up' : 'suspect';
  }
  look.bytesWritten = undefined;
  return 'well';
}
