// Ports come and go with Services; an engine publishes only those that it is told at the start. So
// connections go through the standard streams of one `exec`, as HTTP/2: no more rights are needed
// than the user has on the engine.
import { connect as connectHttp2, constants, createServer, type Http2Stream } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import type { Clock } from '../../base/clock.ts';

const LOOK_MS = 250;
/** What may be under way in one connection, and in all; memory is counted in MB. */
const SETTINGS = { settings: { initialWindowSize: 1024 * 1024 }, maxSessionMemory: 512 };
const SESSION_BYTES = 16 * 1024 * 1024;

/** `127.0.0.1:30080` */
export type PortAddress = string;

export function splitAddress(address: PortAddress): { host: string; port: number } {
  const [host = '', port] = address.split(':');
  return { host, port: Number(port) };
}

/** What listens on the IPv4 loopback, by the text of /proc/net/tcp. */
export function loopbackListeners(table: string): PortAddress[] {
  const rows = table.matchAll(/^ *\d+: ([0-9A-F]{6}7F):([0-9A-F]{4}) \S+ 0A /gm);
  const all = Array.from(rows, ([, address = '', port = '']) => {
    return `${Buffer.from(address, 'hex').reverse().join('.')}:${Number.parseInt(port, 16)}`;
  });
  return [...new Set(all)].toSorted();
}

/** The end in the container; resolves when the other one has gone. */
export function offerPorts(
  wire: Duplex,
  { ports, clock }: { ports: () => readonly PortAddress[]; clock: Clock },
): Promise<void> {
  const server = createServer(SETTINGS);
  server.on('stream', (stream, headers) => {
    stream.on('error', () => {}).respond();
    if (headers[':method'] === 'CONNECT') {
      const at = splitAddress(headers[':authority'] ?? '');
      return join(stream, connect({ ...at, allowHalfOpen: true, noDelay: true }));
    }
    const tell = (before: string) => {
      if (stream.destroyed) return;
      const line = `${JSON.stringify(ports())}\n`;
      if (line !== before) stream.write(line);
      clock.schedule(LOOK_MS, () => tell(line));
    };
    tell('');
  });
  return new Promise((resolve) => {
    server.on('session', (session) => {
      session.setLocalWindowSize(SESSION_BYTES);
      session.on('close', resolve);
    });
    wire.on('end', resolve).on('error', () => resolve());
    server.emit('connection', wire);
  });
}

export interface PortTunnel {
  /** `client` allows half-open connections. */
  carry(client: Socket, to: PortAddress): void;
  close(): void;
}

/** The end on the machine. `onPorts` is told what there is, at once and with every change. */
export function openTunnel(wire: Duplex, onPorts: (ports: PortAddress[]) => void): PortTunnel {
  const session = connectHttp2('http://container', { ...SETTINGS, createConnection: () => wire });
  session.on('error', () => {}).on('close', () => wire.destroy());
  session.on('connect', () => session.setLocalWindowSize(SESSION_BYTES));
  const news = session.request({ ':path': '/ports' });
  createInterface({ input: news })
    .on('error', () => {})
    .on('line', (line) => {
      // What runs in the container has no say in which network of the machine it is reached.
      onPorts((JSON.parse(line) as string[]).filter((one) => /^127(\.\d+){3}:\d+$/.test(one)));
    });
  news.on('error', () => {});
  return {
    carry(client, to) {
      if (session.destroyed || session.closed) return void client.destroy();
      join(session.request({ ':method': 'CONNECT', ':authority': to }), client);
    },
    close: () => session.destroy(),
  };
}

/** An end is passed on as an end, a break as a break. */
function join(stream: Http2Stream, socket: Socket): void {
  const reset = () => {
    if (socket.connecting) socket.destroy();
    else if (!socket.destroyed) socket.resetAndDestroy();
  };
  socket.on('error', (error) => stream.destroy(error));
  stream.on('error', reset).on('close', () => {
    if (!stream.readableEnded || stream.rstCode !== constants.NGHTTP2_NO_ERROR) reset();
  });
  socket.pipe(stream).pipe(socket);
}
