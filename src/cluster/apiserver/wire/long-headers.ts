// Headers that the protocol library of Node.js can't take over HTTP/2: a value over 64 kB, as the
// path of `kubectl get --selector` with thousands of names. The library gives up the connection
// then. Since Node.js 22 it says so and ends it; before, it tells nobody, client and server would
// wait for each other, and it is we who end it. The next connections are offered HTTP/1.1 for a
// while, where the same request is taken: clients try again.
import type { Http2SecureServer, ServerHttp2Session } from 'node:http2';
import { steadyMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import { systemErrorCode } from '../../../core/base/errors.ts';

const LOOK_EVERY_MS = 250;
/** The same while a connection is suspect. */
const LOOK_AGAIN_MS = 50;
/** Looks at which a frame of ours has not left: one alone may be a busy client. */
const STUCK_MAX = 2;
const PLAIN_MS = 10_000;
/** The library could not process what has arrived; other errors are those of the socket. */
const GIVEN_UP = 'ERR_HTTP2_ERROR';

interface Look {
  /** Id of the last request that the library has shown us. */
  lastRequest: number;
  /** Bytes that had left when we sent a ping; undefined when none is under way. */
  bytesWritten: number | undefined;
  stuck: number;
}

export interface LongHeaders {
  /** Chooses the protocol of a new connection. */
  choose(offered: readonly string[]): string | undefined;
  /** Looks after the connections of a server. */
  watch(http: Http2SecureServer): void;
}

export function createLongHeaders(clock: Clock): LongHeaders {
  const looks = new Map<ServerHttp2Session, Look>();
  let plainUntilMs = -Infinity;
  let timer: Timer | undefined;

  const preferPlain = () => {
    plainUntilMs = steadyMs(clock) + PLAIN_MS;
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
      const isPlain = steadyMs(clock) < plainUntilMs;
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
        // So 20.19.0 says it: it can't refuse a request that it has not shown us.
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
 * A connection is suspect when a request has begun to arrive that we were not shown. The library
 * has given it up when it does not write any more either, which only a ping shows.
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
