// The servers behind the ports of Ingresses and Gateways: HTTP/1.1 and HTTP/2 at each, with or
// without TLS. Node's own modules read and write the protocols.
import { createServer as createPlainServer, IncomingMessage } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import type { AddressInfo, Server, Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Clock } from '../../base/clock.ts';
import type { HttpDoor, HttpFront } from '../../proxy/http/http-doors.ts';
import type { Entrance } from '../../proxy/plan/http/change-request.ts';
import { NO_SITE } from '../../proxy/plan/http/routes.ts';
import type { DoorSockets } from '../door-sockets.ts';
import { BackendClient, HEADER_BYTES_MAX } from './backend-client.ts';
import { plainExchange, streamExchange, upgradeExchange, type Exchange } from './exchange.ts';
import { HostCertificates, type KeyPair } from './host-certificates.ts';
import { passOn } from './pass-on.ts';

export interface HttpFrontOptions {
  readonly listen: DoorSockets['listen'];
  /** A certificate of the cluster's authority. */
  readonly issue: (names: readonly string[]) => KeyPair;
  /** The address that the cluster has for a name. */
  readonly resolve: (name: string) => Promise<string>;
  readonly clock: Clock;
}

/** For a client that says nothing; browsers open connections in advance. */
const SILENCE_MS = 60_000;
/** Longer than clients keep theirs, so that they are the ones to close. */
const KEEP_ALIVE_MS = 120_000;
/** So many rules and Services are counted for; then the count begins anew. */
const TURNS_MAX = 10_000;
/** How HTTP/2 begins where no TLS has agreed on it. */
const PREFACE = 'PRI ';

export function createHttpFront({ listen, issue, resolve, clock }: HttpFrontOptions): HttpFront {
  const client = new BackendClient(resolve);
  const certificates = new HostCertificates(issue);
  const sockets = new Set<Socket>();
  const turns = new Map<string, number>();
  const turn = (name: string) => {
    const count = turns.get(name) ?? 0;
    if (turns.size >= TURNS_MAX) turns.clear();
    turns.set(name, count + 1);
    return count;
  };
  const openDoor = (server: Server, scheme: Entrance['scheme']): HttpDoor => {
    const { address, port } = server.address() as AddressInfo;
    let entrance: Entrance = { scheme, port, site: NO_SITE, ports: {} };
    const speak = createSpeaker(
      (exchange) => void passOn(exchange, entrance, { client, clock, turn }),
    );
    const contextFor = (name: string) => certificates.contextFor(entrance.site, name);
    server.on('error', () => {}); // no descriptor was left: the client asks again
    server.on('connection', (socket: Socket) => {
      sockets.add(socket.setNoDelay());
      socket.on('error', () => {}).once('close', () => sockets.delete(socket));
      speak(scheme === 'http' ? socket : secured(socket, address, contextFor));
    });
    return {
      port,
      serve: (content) => void (entrance = { ...entrance, ...content }),
      close() {
        entrance = { ...entrance, site: NO_SITE };
        server.close();
      },
    };
  };
  return {
    open: async ({ address, port, scheme }) => openDoor(await listen({ address, port }), scheme),
    stop() {
      for (const socket of sockets) socket.destroy();
      client.stop();
    },
  };
}

function secured(
  socket: Socket,
  address: string,
  contextFor: (name: string) => ReturnType<HostCertificates['contextFor']>,
): TLSSocket {
  const secure = new TLSSocket(socket, {
    isServer: true,
    ALPNProtocols: ['h2', 'http/1.1'],
    secureContext: contextFor(address),
    SNICallback: (name, done) => done(null, contextFor(name)),
  });
  return secure.on('error', () => secure.destroy());
}

/** Java and `curl --http2` offer HTTP/2 with every request, bodies and all: that is declined. */
class Request extends IncomingMessage {
  declare asksForUpgrade: boolean;

  get upgrade(): boolean {
    return this.asksForUpgrade && this.headers.upgrade !== 'h2c';
  }

  set upgrade(value: boolean) {
    this.asksForUpgrade = value;
  }
}

/** Takes connections, and tells the protocol by their first bytes. */
function createSpeaker(onExchange: (exchange: Exchange) => void): (socket: Socket) => void {
  const plain = createPlainServer({
    IncomingMessage: Request,
    maxHeaderSize: HEADER_BYTES_MAX,
    keepAliveTimeout: KEEP_ALIVE_MS,
  });
  plain.on('request', (request, response) => onExchange(plainExchange(request, response)));
  plain.on('upgrade', (request, socket, head) =>
    onExchange(upgradeExchange(request, socket as Socket, head)),
  );
  const http2 = createHttp2Server();
  http2.on('stream', (stream, headers) => onExchange(streamExchange(stream, headers)));
  return (socket) => {
    const drop = () => socket.destroy();
    const hand = (isHttp2: boolean) => {
      socket.setTimeout(0).off('timeout', drop);
      (isHttp2 ? http2 : plain).emit('connection', socket);
    };
    socket.setTimeout(SILENCE_MS).once('timeout', drop);
    if (socket instanceof TLSSocket) {
      return void socket.once('secure', () => hand(socket.alpnProtocol === 'h2'));
    }
    socket.once('data', (first: Buffer) => {
      const isHttp2 = first.toString('latin1', 0, PREFACE.length) === PREFACE;
      socket.pause().unshift(first);
      hand(isHttp2);
      if (!isHttp2) socket.resume();
    });
  };
}
