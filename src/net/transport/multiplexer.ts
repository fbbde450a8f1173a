// HTTP/2 on the connections of a tunnel: a stream for each flow, each with its own flow control.
import { connect, createServer } from 'node:http2';
import type { ClientHttp2Session, ClientHttp2Stream, Http2Session } from 'node:http2';
import type { ServerHttp2Stream } from 'node:http2';
import type { TLSSocket } from 'node:tls';
import type { Clock } from '../../base/clock.ts';
import { breakBy } from './flow.ts';

/** What a stream is for. */
export type Purpose = 'news' | 'api' | 'flow';

const BREAK = '/break';
const MEBIBYTE = 2 ** 20;
/** Enough to fill a fast line of some milliseconds; a reader that stalls holds no more. */
const STREAM_WINDOW_BYTES = MEBIBYTE;
const SESSION_WINDOW_BYTES = 16 * MEBIBYTE;
const OPTIONS = {
  settings: { initialWindowSize: STREAM_WINDOW_BYTES },
  maxSessionMemory: 1024,
  peerMaxConcurrentStreams: 10_000,
};
const PING_MS = 2000;
/** So many periods without an answer, and the other side is gone. */
const SILENT_PINGS_MAX = 6;

export function askOn(socket: TLSSocket, clock: Clock): ClientHttp2Session {
  const session = connect('https://link.invalid', { ...OPTIONS, createConnection: () => socket });
  keepAlive(session, socket, clock);
  return session;
}

export function openStream(session: ClientHttp2Session, purpose: Purpose): ClientHttp2Stream {
  const stream = session.request({ ':method': 'POST', ':path': `/${purpose}` });
  // A server of HTTP/2 hangs up on a client that resets many streams, and pods may break off as
  // many connections as they like. So the server is asked to do the resetting.
  breakBy(stream, () => {
    if (session.closed || session.destroyed) return;
    const asked = session.request({ ':path': BREAK, stream: stream.id }, { endStream: true });
    asked.on('error', () => {}).resume();
    stream.unpipe().resume();
  });
  return stream.on('error', () => {});
}

export function answerOn(
  socket: TLSSocket,
  clock: Clock,
  onStream: (stream: ServerHttp2Stream, purpose: string) => void,
): void {
  const server = createServer(OPTIONS);
  const open = new Map<string, ServerHttp2Stream>();
  server.on('session', (session) => keepAlive(session, socket, clock));
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {});
    if (stream.destroyed || stream.closed) return;
    const isBreak = headers[':path'] === BREAK;
    stream.respond({ ':status': 200 }, { endStream: isBreak });
    if (isBreak) return void open.get(String(headers['stream']))?.destroy(new Error('broken off'));
    const id = String(stream.id);
    open.set(
      id,
      stream.once('close', () => open.delete(id)),
    );
    onStream(stream, headers[':path']?.slice(1) ?? '');
  });
  server.emit('connection', socket);
}

/** Periods are counted, not time: a machine that has slept gives the other side its chance. */
function keepAlive(session: Http2Session, socket: TLSSocket, clock: Clock): void {
  let silent = 0;
  const look = () => {
    if (session.destroyed) return;
    if (++silent > SILENT_PINGS_MAX) return session.destroy(new Error('the peer does not respond'));
    if (silent === 1 && !session.closed) session.ping((error) => void (error || (silent = 0)));
    timer = clock.schedule(PING_MS, look);
  };
  let timer = clock.schedule(PING_MS, look);
  session.on('error', () => socket.destroy());
  session.once('close', () => {
    timer.cancel();
    socket.destroy();
  });
  session.once('localSettings', () => {
    if (!session.destroyed) session.setLocalWindowSize(SESSION_WINDOW_BYTES);
  });
}
