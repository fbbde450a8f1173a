// The ports of a cluster's container. On the main port, TLS connections are forwarded to the API
// server, which listens only on loopback. Plain HTTP on that port serves the health check and the
// kubeconfig.
import { createServer as createHttpServer, type IncomingMessage } from 'node:http';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { kubeconfigWithServerAddress, isAddress } from './addressed-kubeconfig.ts';

export interface ApiForwarderOptions {
  /** The API server's port on 127.0.0.1, or undefined while the server is down. */
  readonly apiPort: () => number | undefined;
  /** Undefined if the kubeconfig is not served over HTTP. */
  readonly kubeconfig: (() => string) | undefined;
}

/** The first byte of every TLS connection. */
const HANDSHAKE = 0x16;
/** The timeout for idle or slow clients. */
const SILENCE_MS = 30_000;

/** Creates the server for the main port. The caller makes it listen. */
export function createApiForwarder(options: ApiForwarderOptions): Server {
  const plain = createHttpServer((request, response) => {
    const [status, text] = answer(request, options);
    const headers = { 'content-type': 'text/plain; charset=utf-8', connection: 'close' };
    response.writeHead(status, headers).end(text);
  });
  return createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const drop = () => client.destroy();
    client.on('error', drop).on('end', drop).setTimeout(SILENCE_MS, drop);
    client.once('data', (first: Buffer) => {
      client.off('end', drop).pause().unshift(first);
      if (first[0] === HANDSHAKE) return passOn(client, options.apiPort());
      plain.emit('connection', client);
      client.resume();
    });
  });
}

/**
 * Creates a server that forwards every connection to a port of 127.0.0.1. The caller makes the
 * server listen.
 */
export function createTcpForwarder(port: () => number | undefined): Server {
  return createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    passOn(
      client.on('error', () => client.destroy()),
      port(),
    );
  });
}

function passOn(client: Socket, port: number | undefined): void {
  if (port === undefined) return void client.destroy();
  const server = connect({ host: '127.0.0.1', port, allowHalfOpen: true, noDelay: true });
  server.on('error', () => client.destroy());
  client.setTimeout(0).setKeepAlive(true, SILENCE_MS);
  client.on('close', () => server.destroySoon());
  client.pipe(server).pipe(client);
}

function answer(
  { method, url, headers }: IncomingMessage,
  { apiPort, kubeconfig }: ApiForwarderOptions,
): [status: number, text: string] {
  if (url !== '/readyz' && url !== '/kubeconfig') {
    return [
      404,
      'the Kubernetes API requires HTTPS; plain HTTP serves only GET /readyz and POST /kubeconfig\n',
    ];
  }
  if (apiPort() === undefined) return [503, 'the server is not running\n'];
  if (url === '/readyz') return [200, 'ok\n'];
  if (!kubeconfig)
    return [403, 'this cluster does not serve its kubeconfig over HTTP; run: ordinal kubeconfig\n'];
  // Requires POST, because with DNS rebinding any web page can send a GET here. Browsers add the
  // Origin header to a POST, so web pages can be rejected.
  if (method !== 'POST') return [405, 'use the POST method: curl -X POST …\n'];
  if (headers.origin !== undefined) return [403, 'the kubeconfig is not served to web pages\n'];
  const { host = '' } = headers;
  if (!isAddress(host)) return [400, 'the Host header must be HOST:PORT\n'];
  return [200, kubeconfigWithServerAddress(kubeconfig(), /:\d+$/.test(host) ? host : `${host}:80`)];
}
