// The DNS server: UDP and TCP sockets around resolve.ts.
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { createServer, type Server, type Socket } from 'node:net';
import { OrdinalError, errorMessage, systemErrorCode } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import { readQuery } from './answer.ts';
import { listenOnTcpAndUdp } from './listen-on-both.ts';
import { resolveQuery, type ResolveOptions } from './resolve.ts';
import { readMessages, withLengthPrefix } from './tcp-messages.ts';

/**
 * An address to bind, or descriptors of sockets that are bound already (opened in another network
 * namespace).
 */
export type DnsListener =
  | { readonly address: string; readonly port: number }
  | { readonly udpFd: number; readonly tcpFd: number };

export interface DnsServerOptions extends ResolveOptions {
  readonly listeners: readonly DnsListener[];
  readonly logger: Logger;
}

export interface DnsServer extends Runnable {
  /** Port of each listener, in order, once started. */
  readonly ports: readonly number[];
}

/** The port placeholder for inherited sockets, where no other port can be tried. */
const INHERITED = -1;
const TCP_IDLE_MS = 10_000;
const TCP_CONNECTIONS_MAX = 256;

export function createDnsServer(options: DnsServerOptions): DnsServer {
  const udp: UdpSocket[] = [];
  const tcp: Server[] = [];
  const connections = new Set<Socket>();
  const ports: number[] = [];
  return {
    ports,
    async start() {
      for (const listener of options.listeners) {
        const opened = await listenOnTcpAndUdp('port' in listener ? listener.port : INHERITED, {
          listen: () => listenTcp(createTcpServer(options, connections), listener),
          bind: (port) => bindUdp(options, 'port' in listener ? { ...listener, port } : listener),
        });
        tcp.push(opened.tcp);
        udp.push(opened.udp);
        ports.push(opened.port);
      }
    },
    async stop() {
      options.forwarder?.stop();
      for (const connection of connections) connection.destroy();
      const sockets = udp.splice(0).map((socket) => closed((done) => socket.close(done)));
      const servers = tcp.splice(0).map((server) => closed((done) => server.close(() => done())));
      await Promise.all([...sockets, ...servers]);
    },
  };
}

function closed(close: (done: () => void) => void): Promise<void> {
  return new Promise((resolve) => {
    try {
      close(resolve);
    } catch {
      resolve(); // was never open
    }
  });
}

function bindError(listener: DnsListener, cause: unknown): OrdinalError {
  const where = 'port' in listener ? `${listener.address}:${listener.port}` : 'inherited socket';
  const busy = systemErrorCode(cause) === 'EADDRINUSE';
  const message = busy
    ? `the DNS port ${where} is in use`
    : `DNS cannot listen on ${where}: ${errorMessage(cause)}`;
  return new OrdinalError('ORD_DNS_PORT', message, { action: 'choose another --dns-port', cause });
}

function listenTcp(server: Server, listener: DnsListener): Promise<Server> {
  return new Promise((resolve, reject) => {
    server.once('error', (error) => reject(bindError(listener, error)));
    if ('tcpFd' in listener) server.listen({ fd: listener.tcpFd }, () => resolve(server));
    else server.listen(listener.port, listener.address, () => resolve(server));
  });
}

async function bindUdp(options: DnsServerOptions, listener: DnsListener): Promise<UdpSocket> {
  const socket = createSocket('udp4');
  answerDatagrams(socket, options);
  try {
    await new Promise<void>((resolve, reject) => {
      socket.once('error', reject);
      if ('udpFd' in listener) socket.bind({ fd: listener.udpFd }, resolve);
      else socket.bind(listener.port, listener.address, resolve);
    });
  } catch (error) {
    socket.close();
    throw bindError(listener, error);
  }
  return socket.on('error', (error) =>
    options.logger.warn('the DNS socket reported an error', { error: error.message }),
  );
}

/** Answers the queries that arrive on a UDP socket, which need not be bound yet. */
export function answerDatagrams(socket: UdpSocket, options: ResolveOptions): void {
  socket.on('message', (message, remote) => {
    const query = readQuery(message);
    if (!query) return;
    void resolveQuery(options, query, { message, transport: 'udp' }).then((answer) => {
      try {
        socket.send(answer, remote.port, remote.address, () => {}); // the client may be gone
      } catch {
        // The socket was closed meanwhile.
      }
    });
  });
}

function createTcpServer(options: DnsServerOptions, connections: Set<Socket>): Server {
  const server = createServer((connection) => {
    connections.add(connection);
    connection.on('close', () => connections.delete(connection));
    answerConnection(connection, options);
  });
  server.maxConnections = TCP_CONNECTIONS_MAX;
  return server;
}

/** Answers queries on a TCP connection until it is idle. */
export function answerConnection(connection: Socket, options: ResolveOptions): void {
  connection.setTimeout(TCP_IDLE_MS, () => connection.destroy());
  connection.on('error', () => connection.destroy());
  readMessages(connection, (message) => {
    const query = readQuery(message);
    if (!query) return void connection.destroy();
    void resolveQuery(options, query, { message, transport: 'tcp' }).then((answer) => {
      if (!connection.destroyed) connection.write(withLengthPrefix(answer));
    });
  });
}
