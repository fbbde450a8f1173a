// The HTTP servers behind the ports of Ingresses and Gateways. Each port serves HTTP/1.1 and
// HTTP/2, with or without TLS, using Node's own protocol modules.
import { createServer as createPlainServer, IncomingMessage } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { Clock } from '../../../../core/base/clock.ts';
import type { ListenerSockets } from '../../services/listener-sockets.ts';
import type { HttpListener, HttpProxy } from '../http-listeners.ts';
import type { RequestListener } from '../plan/change-request.ts';
import { NO_ROUTES } from '../plan/routes.ts';
import { BackendClient, HEADER_BYTES_MAX } from './backend-client.ts';
import { http1Exchange, http2Exchange, upgradeExchange, type ProxyExchange } from './exchange.ts';
import { forwardRequest } from './forward-request.ts';
import { TlsTermination, type TlsTerminationOptions } from './tls-termination.ts';

export interface HttpProxyOptions extends Pick<TlsTerminationOptions, 'issue'> {
  readonly listen: ListenerSockets['listen'];
  /** Looks up a name in the cluster's DNS. */
  readonly resolve: (name: string) => Promise<string>;
  readonly clock: Clock;
}

/** The timeout for a client that sends nothing. Browsers open connections in advance. */
const SILENCE_MS = 60_000;
/** Longer than clients' keep-alive timeouts, so that the client closes first. */
const KEEP_ALIVE_MS = 120_000;
/** The most rules and Services that have a counter. Beyond that, all counters are reset. */
const TURNS_MAX = 10_000;
/** The start of the HTTP/2 connection preface, which identifies cleartext HTTP/2. */
const PREFACE = 'PRI ';

export function createHttpProxy({ listen, issue, resolve, clock }: HttpProxyOptions): HttpProxy {
  const client = new BackendClient(resolve);
  const sockets = new Set<Socket>();
  const turns = new Map<string, number>();
  const turn = (name: string) => {
    const count = turns.get(name) ?? 0;
    if (turns.size >= TURNS_MAX) turns.clear();
    turns.set(name, count + 1);
    return count;
  };
  const openListener = (server: Server, scheme: RequestListener['scheme']): HttpListener => {
    const { port } = server.address() as AddressInfo;
    let entrance: RequestListener = { scheme, port, site: NO_ROUTES, ports: {} };
    const { speak, stop } = createHttpServers(
      (exchange) => void forwardRequest(exchange, entrance, { client, clock, turn }),
    );
    const tls = new TlsTermination({
      issue,
      site: () => entrance.site,
      onSecure: (socket) => speak(socket, socket.alpnProtocol === 'h2'),
    });
    server.on('error', () => {}); // out of file descriptors; the client retries
    server.on('connection', (socket: Socket) => {
      sockets.add(socket.setNoDelay());
      socket.on('error', () => {}).once('close', () => sockets.delete(socket));
      const drop = () => socket.destroy();
      socket.setTimeout(SILENCE_MS).once('timeout', drop);
      socket.once('data', (first: Buffer) => {
        socket.setTimeout(0).off('timeout', drop);
        if (scheme === 'https') return tls.accept(socket, first);
        socket.pause().unshift(first);
        speak(socket, first.toString('latin1', 0, PREFACE.length) === PREFACE);
      });
    });
    return {
      port,
      serve: (content) => void (entrance = { ...entrance, ...content }),
      close() {
        entrance = { ...entrance, site: NO_ROUTES };
        server.close();
        stop();
      },
    };
  };
  return {
    open: async ({ address, port, scheme }) =>
      openListener(await listen({ address, port }), scheme),
    stop() {
      for (const socket of sockets) socket.destroy();
      client.stop();
    },
  };
}

/**
 * A request that ignores `Upgrade: h2c`. Java and `curl --http2` send that header with every
 * request, even one with a body.
 */
class Request extends IncomingMessage {
  declare asksForUpgrade: boolean;

  get upgrade(): boolean {
    return this.asksForUpgrade && this.headers.upgrade !== 'h2c';
  }

  set upgrade(value: boolean) {
    this.asksForUpgrade = value;
  }
}

/** Takes connections whose protocol is known. */
function createHttpServers(onExchange: (exchange: ProxyExchange) => void) {
  const plain = createPlainServer({
    IncomingMessage: Request,
    maxHeaderSize: HEADER_BYTES_MAX,
    keepAliveTimeout: KEEP_ALIVE_MS,
    headersTimeout: SILENCE_MS,
    // No timeout, because an upload can take arbitrarily long.
    requestTimeout: 0,
    connectionsCheckingInterval: SILENCE_MS / 6,
  });
  // Emits 'listening' by hand, because Node enforces its timeouts only after that event and this
  // server is only handed connections.
  plain.emit('listening');
  plain.on('request', (request, response) => onExchange(http1Exchange(request, response)));
  plain.on('upgrade', (request, socket, head) =>
    onExchange(upgradeExchange(request, socket as Socket, head)),
  );
  const http2 = createHttp2Server();
  http2.on('stream', (stream, headers) => onExchange(http2Exchange(stream, headers)));
  // Closes an idle session gracefully, so its open streams continue.
  http2.on('session', (session) => session.setTimeout(KEEP_ALIVE_MS, () => session.close()));
  const speak = (socket: Socket, isHttp2: boolean) => {
    (isHttp2 ? http2 : plain).emit('connection', socket);
    if (!isHttp2) socket.resume();
  };
  return { speak, stop: () => void plain.close() };
}
