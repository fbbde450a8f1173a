// A tunnel has two mutual TLS connections, so that each side has one for its own requests. Both go
// to the same port of the reachable cluster, and the dialing side selects each connection's role
// with ALPN.
import { once } from 'node:events';
import type { Server, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect, createServer, type TLSSocket } from 'node:tls';
import type { TunnelOptions } from '../link-transport.ts';

/** Whether this side sends or serves requests on a connection. */
export type ConnectionRole = 'asks' | 'answers';

/** Opens sockets in the host's network. Both functions throw Node.js socket errors. */
export interface MachineSockets {
  readonly dial: (host: string, port: number) => Promise<Duplex>;
  readonly listen: (at: { address: string; port: number }) => Promise<Server>;
}

type Settings = TunnelOptions['settings'];

/** The ALPN protocol for each role of the dialer. */
const PROTOCOLS = { asks: 'ordinal-link-1-asks', answers: 'ordinal-link-1-answers' } as const;
const HANDSHAKE_MS = 10_000;
/**
 * Limits the listener's connections, so that unauthenticated clients cannot use up the server's
 * file descriptors.
 */
const CONNECTIONS_MAX = 128;

function credentials({ ca, certificate: cert, key }: Settings) {
  return { ca, cert, key, minVersion: 'TLSv1.3', rejectUnauthorized: true } as const;
}

/** Performs the TLS handshake on an outgoing connection. Throws Error. */
export async function tlsHandshake(
  socket: Duplex,
  settings: Settings,
  role: ConnectionRole,
): Promise<TLSSocket> {
  socket.on('error', () => {});
  try {
    const peer = { servername: settings.peerName, ALPNProtocols: [PROTOCOLS[role]] };
    const secured = connect({ ...credentials(settings), ...peer, socket });
    secured.on('error', () => {});
    secured.setTimeout(HANDSHAKE_MS, () => secured.destroy(new Error('the handshake timed out')));
    await once(secured, 'secureConnect');
    return secured.setTimeout(0);
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** Accepts only the linked cluster's connections on `port`. Throws Error. */
export function acceptPeer(
  port: Server,
  settings: Settings,
  onPeer: (socket: TLSSocket, role: ConnectionRole) => void,
): void {
  const server = createServer({
    ...credentials(settings),
    requestCert: true,
    ALPNProtocols: Object.values(PROTOCOLS),
    handshakeTimeout: HANDSHAKE_MS,
  });
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  server.on('secureConnection', (socket) => {
    socket.on('error', () => {});
    // Check the peer's name, because the same CA has also issued our own certificate.
    const isPeer = socket.getPeerX509Certificate()?.checkHost(settings.peerName) !== undefined;
    if (!isPeer || !socket.alpnProtocol) socket.destroy();
    else onPeer(socket, socket.alpnProtocol === PROTOCOLS.asks ? 'answers' : 'asks');
  });
  port.maxConnections = CONNECTIONS_MAX;
  port.on('error', () => {}); // no descriptor was left: the peer dials again
  port.on('connection', (socket: Socket) => server.emit('connection', socket));
}
