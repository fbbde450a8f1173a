// The API server and its listeners.
import {
  createServer as createTcpServer,
  type AddressInfo,
  type Server as TcpServer,
  type Socket,
} from 'node:net';
import { OrdinalError, systemErrorCode } from '../../core/base/errors.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { HttpsServersOptions, HttpsServers } from './https-servers.ts';

/** An address to bind, or the descriptor of a socket that somebody else has bound. */
type OwnAddress = { readonly host: string; readonly port: number } | { readonly fd: number };

/**
 * Where the server listens. With `external`, the caller owns the listener and passes each
 * connection to `accept`.
 */
export type ListenAddress = OwnAddress | { readonly external: AddressInfo };

export type ServerOptions = HttpsServersOptions & {
  readonly listen: ListenAddress;
  /** Called once, for the first connection. Connections wait until it has resolved. */
  readonly beforeServing?: () => Promise<void>;
};

export interface ApiServer extends Runnable {
  /** Where the first listener listens. Throws before start. */
  address(): AddressInfo;
  /** Opens one more listener. Throws OrdinalError when the address cannot be bound. */
  listen(address: OwnAddress): Promise<AddressInfo>;
  /** Loads the HTTP and TLS code now, instead of on the first connection. */
  readonly prepare: () => Promise<void>;
  /** Serves a connection that the caller has accepted. */
  readonly accept: (socket: Socket) => void;
}

function listenError(address: OwnAddress, cause: Error): OrdinalError {
  const where = 'fd' in address ? `descriptor ${address.fd}` : `${address.host}:${address.port}`;
  const busy = systemErrorCode(cause) === 'EADDRINUSE';
  return new OrdinalError('ORD_LISTEN', `cannot listen on ${where}: ${cause.message}`, {
    action: busy
      ? 'Stop the program that listens there, or choose another --port.'
      : 'Choose another --port.',
    cause,
  });
}

function openListener(address: OwnAddress, onSocket: (socket: Socket) => void) {
  const listener = createTcpServer({ noDelay: true, pauseOnConnect: true }, onSocket);
  return new Promise<TcpServer>((resolve, reject) => {
    listener.once('error', (error) => reject(listenError(address, error)));
    listener.listen(address, () => resolve(listener));
  });
}

/** Makes a server; nothing listens before `start`. */
export function createServer(options: ServerOptions): ApiServer {
  const listeners: TcpServer[] = [];
  const waiting = new Set<Socket>();
  let loading: Promise<HttpsServers> | undefined;
  let edges: HttpsServers | undefined;
  let stopping: Promise<void> | undefined;

  const load = async () => {
    await options.beforeServing?.();
    return (edges = (await import('./https-servers.ts')).createHttpsServers(options));
  };
  const acceptAt = (edge: keyof HttpsServers) => (socket: Socket) => {
    if (edges) return edges[edge].accept(socket);
    waiting.add(socket.on('error', () => {}));
    (loading ??= load()).then(
      (loaded) => waiting.delete(socket) && loaded[edge].accept(socket),
      () => socket.destroy(),
    );
  };
  const listen = async (address: OwnAddress) => {
    const listener = await openListener(address, acceptAt('own'));
    listeners.push(listener);
    return listener.address() as AddressInfo;
  };

  const stop = async () => {
    for (const listener of listeners) listener.close();
    for (const socket of waiting) socket.destroy();
    waiting.clear();
    await Promise.all([edges?.own.stop(), edges?.external.stop()]);
  };

  return {
    listen,
    prepare: async () => (await (loading ??= load())).own.prepare(),
    accept: acceptAt('external'),
    async start() {
      if (!('external' in options.listen)) await listen(options.listen);
    },
    stop: () => (stopping ??= stop()),
    address() {
      if ('external' in options.listen) return options.listen.external;
      const [first] = listeners;
      if (!first) throw new Error('the server has not been started');
      return first.address() as AddressInfo;
    },
  };
}
