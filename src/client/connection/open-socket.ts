// A WebSocket to an API server.
import type { WebSocket } from 'ws';
import type { HttpConnection } from './http-transport.ts';
import { socketOptions } from './socket-options.ts';

/** Resolves before the socket is open: listen for `open` and `error` at once. */
export async function openSocket(
  connection: HttpConnection,
  url: URL | string,
  protocol: string,
): Promise<WebSocket> {
  const { default: WebSocket } = await import('ws');
  const socket = new WebSocket(url, protocol, await socketOptions(connection));
  const { onUpgrade } = connection;
  if (!onUpgrade) return socket;
  const { pathname } = new URL(url);
  socket.once('upgrade', () => onUpgrade(pathname, 101));
  socket.once('error', ({ message }) => {
    const code = /^Unexpected server response: (\d+)/.exec(message)?.[1];
    if (code !== undefined) onUpgrade(pathname, Number(code));
  });
  return socket;
}
