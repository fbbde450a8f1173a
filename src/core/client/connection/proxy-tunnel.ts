// CONNECT tunnels through an HTTP proxy, for upgraded connections. Loaded only if there is a proxy.
import { request as httpRequest, type ClientRequestArgs } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as tlsConnect, type ConnectionOptions } from 'node:tls';
import { proxyAuthorizationOf } from './proxy.ts';

/** What a request of Node.js takes as `createConnection`. */
export type OpenConnection = (
  target: ClientRequestArgs,
  opened: (error: Error | null, socket: Duplex) => void,
) => undefined;

const OK = 200;

/** Opens connections to servers behind the proxy. */
export function throughProxy(proxy: URL, how: { isSecure: boolean }): OpenConnection {
  return throughTunnel((target) => openTunnel(proxy, target), how);
}

/**
 * Opens connections through a tunnel, which `open` creates for a target of the form `host:port`.
 */
export function throughTunnel(
  open: (target: string) => Promise<Duplex>,
  { isSecure }: { isSecure: boolean },
): OpenConnection {
  return (target, opened) => {
    // On an error there is no socket, although the type requires one.
    const fail = opened as (error: Error) => void;
    const connecting = open(`${target.host}:${target.port}`);
    connecting.then((socket) => {
      if (!isSecure) return opened(null, socket);
      const { host = '', servername = isIP(host ?? '') ? '' : host } = target as ConnectionOptions;
      const secure = tlsConnect({
        ...(target as ConnectionOptions),
        path: undefined,
        servername,
        socket,
      });
      secure.once('error', fail);
      // Pass the socket on synchronously, because newer Node.js fails if data arrives before the
      // request has the socket.
      secure.once('secureConnect', () => {
        secure.off('error', fail);
        opened(null, secure);
      });
    }, fail);
    return undefined;
  };
}

function openTunnel(proxy: URL, target: string): Promise<Duplex> {
  const login = proxyAuthorizationOf(proxy);
  const isSecure = proxy.protocol === 'https:';
  const options = {
    host: proxy.hostname.replace(/^\[|\]$/g, ''),
    port: proxy.port || (isSecure ? 443 : 80),
    method: 'CONNECT',
    path: target,
    headers: { host: target, ...(login === undefined ? {} : { 'proxy-authorization': login }) },
    agent: false,
  };
  return new Promise((resolve, reject) => {
    const request = (isSecure ? httpsRequest : httpRequest)(options);
    request.once('connect', ({ statusCode }, socket) => {
      if (statusCode === OK) return resolve(socket);
      socket.destroy();
      reject(new Error(`the proxy ${proxy.host} refused the connection with status ${statusCode}`));
    });
    request.once('error', reject);
    request.end();
  });
}
