// A WebSocket to an API server.
import type { WebSocket } from 'ws';
import { isLoopback } from '../../api/meta/ip-address.ts';
import type { HttpConnection } from './http-transport.ts';
import { refusalOf } from './refusal.ts';
import { socketOptions } from './socket-options.ts';
import { UpgradeRefused } from './upgrade-refused.ts';

const noMask = (mask: Buffer) => void mask.fill(0);

/** Preloads the library for a caller that will open a socket later. */
export const loadWebSocket = () => import('ws');

/**
 * Resolves before the socket is open, so the caller must add its `open` and `error` listeners
 * immediately.
 */
export async function openSocket(
  connection: HttpConnection,
  url: URL | string,
  protocol: string,
): Promise<WebSocket> {
  const { default: WebSocket } = await loadWebSocket();
  const { hostname, pathname } = new URL(url);
  const { server, proxyUrl, dial } = connection;
  // Skip WebSocket masking for TLS connections on this machine, where it only costs CPU time. Masks
  // exist to protect proxies from forged requests.
  const isLocal = server.startsWith('https:') && isLoopback(hostname) && !proxyUrl && !dial;
  const options = {
    ...(await socketOptions(connection)),
    ...(isLocal && { generateMask: noMask }),
  };
  const socket = new WebSocket(url, protocol, options);
  socket.once('upgrade', () => connection.onUpgrade?.(pathname, 101));
  socket.once('unexpected-response', (_request, response) => {
    const code = response.statusCode ?? 0;
    connection.onUpgrade?.(pathname, code);
    const fail = (reason: unknown) => {
      // Ignore the second, less informative error that terminating the handshake emits.
      socket.on('error', () => {});
      socket.emit('error', new UpgradeRefused(reason, code));
      socket.terminate();
    };
    refusalOf(response).then(fail, fail);
  });
  return socket;
}
