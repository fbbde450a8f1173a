// The options for a dedicated connection to an API server, for `ws` or `node:https`.
import type { ClientOptions } from 'ws';
import type { HttpConnection } from './http-transport.ts';
import { tlsOptions } from './tls-options.ts';

export async function socketOptions(connection: HttpConnection): Promise<ClientOptions> {
  const { token, headers, server } = connection;
  const identity = await connection.identity?.();
  const bearer = typeof token === 'function' ? await token() : (token ?? '');
  return {
    ...(await tlsOptions({ ...connection, ...identity })),
    headers: {
      ...(headers as Record<string, string>),
      ...(bearer === '' ? {} : { authorization: `Bearer ${bearer}` }),
    },
    perMessageDeflate: false,
    ...(await routeOptions(connection, server.startsWith('https:'))),
  };
}

async function routeOptions({ proxyUrl, dial }: HttpConnection, isSecure: boolean) {
  if (proxyUrl === undefined && !dial) return {};
  const { throughProxy, throughTunnel } = await import('./proxy-tunnel.ts');
  const how = { isSecure };
  const open = dial ? throughTunnel(dial, how) : throughProxy(new URL(proxyUrl ?? ''), how);
  // Node.js supports an asynchronous `createConnection`, but the types do not.
  return { createConnection: open as never };
}
