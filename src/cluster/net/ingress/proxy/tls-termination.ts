// Terminates TLS with the certificate from a Secret, or else with a certificate issued by the
// cluster's CA. Each certificate has its own server, because in Node.js 20 a server that switches
// certificates by SNI keeps offering its first certificate if the key types differ.
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { createSecureContext, createServer, TLSSocket, type Server } from 'node:tls';
import { coversHost } from '../plan/hostnames.ts';
import type { HostCertificate, PortRoutes } from '../plan/routes.ts';

export type KeyPair = Omit<HostCertificate, 'hostname'>;

export interface TlsTerminationOptions {
  /** A certificate of the cluster's CA. */
  readonly issue: (names: readonly string[]) => KeyPair;
  readonly site: () => PortRoutes;
  readonly onSecure: (socket: TLSSocket) => void;
}

/** Limits the cache, because clients can request any number of names. */
const KEPT_MAX = 1000;
const HOSTNAME = /^[\w-]+(\.[\w-]+)*$/;
/** The first byte of every TLS connection. */
const HANDSHAKE = 0x16;
const NOT_TLS =
  'HTTP/1.1 400 Bad Request\r\nconnection: close\r\n\r\nordinal: this port is for https\n';

export class TlsTermination {
  readonly #options: TlsTerminationOptions;
  readonly #servers = new Map<string, Server>();
  readonly #withoutCertificate = createSecureContext();

  constructor(options: TlsTerminationOptions) {
    this.#options = options;
  }

  /** Starts TLS on a connection. `first` holds the bytes that were already read from the socket. */
  accept(socket: Socket, first: Buffer): void {
    if (first[0] !== HANDSHAKE) return void socket.end(NOT_TLS);
    const heard: Buffer[] = [];
    let isDecided = false;
    const hear = (chunk: Buffer) => (heard.push(chunk), wire.push(chunk));
    const decide = (name = socket.localAddress ?? '') => {
      if (isDecided) return;
      isDecided = true;
      socket.off('data', hear).pause().unshift(Buffer.concat(heard));
      setImmediate(() => listener.destroy());
      if (!socket.destroyed) this.#serverFor(name).emit('connection', socket);
    };
    // A TLS socket without certificates parses the ClientHello: it either calls back with the SNI
    // name or fails.
    const wire = new Duplex({ read() {}, write: () => decide() });
    const listener = new TLSSocket(wire, {
      isServer: true,
      secureContext: this.#withoutCertificate,
      SNICallback: decide,
    });
    listener.on('error', () => {}).once('close', () => decide());
    socket.on('data', hear).once('close', () => decide());
    hear(first);
  }

  #serverFor(name: string): Server {
    const host = HOSTNAME.test(name) ? name.toLowerCase() : 'localhost';
    for (const { hostname, certificate, key } of this.#options.site().certificates) {
      if (!coversHost(hostname, host)) continue;
      try {
        return this.#kept(`${certificate}${key}`, () => ({ certificate, key }));
      } catch {
        // Tries the next certificate. OpenSSL rejects some that the status reports as valid, such
        // as those with a short key.
      }
    }
    return this.#kept(host, () => this.#options.issue([host]));
  }

  #kept(name: string, make: () => KeyPair): Server {
    const known = this.#servers.get(name);
    if (known) return known;
    const { certificate: cert, key } = make();
    const server = createServer(
      { cert, key, ALPNProtocols: ['h2', 'http/1.1'] },
      this.#options.onSecure,
    );
    server.on('tlsClientError', (_error, socket) => socket.destroy());
    if (this.#servers.size >= KEPT_MAX) this.#servers.clear();
    this.#servers.set(name, server);
    return server;
  }
}
