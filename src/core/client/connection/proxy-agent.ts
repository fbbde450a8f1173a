// Connections through an HTTP proxy. Loaded when there is one.
import { ProxyAgent, type buildConnector, type Dispatcher } from 'undici';
import { proxyAuthorizationOf } from './proxy.ts';

export interface ProxyAgentOptions {
  /** For the server behind the proxy. */
  readonly connect: buildConnector.BuildOptions;
  /** For the proxy itself, where it speaks TLS. */
  readonly connectProxy: buildConnector.BuildOptions;
}

export function createProxyAgent(
  proxy: URL,
  { connect, connectProxy }: ProxyAgentOptions,
): Dispatcher {
  const login = proxyAuthorizationOf(proxy);
  return new ProxyAgent({
    uri: proxy.origin,
    ...(login === undefined ? {} : { token: login }),
    requestTls: connect,
    proxyTls: connectProxy,
    // Forward plain HTTP without CONNECT, which few proxies allow for it.
    proxyTunnel: false,
  });
}
