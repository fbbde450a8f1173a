// Opens connections to registries: directly or through proxies, kept open between requests.
import { Agent, type Dispatcher } from 'undici';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { createProxyAgent } from '../../../../core/client/connection/proxy-agent.ts';
import { proxyFor, type Environment } from '../../../../core/client/connection/proxy.ts';
import { trustedCaCertificates } from '../../../../core/client/connection/trusted-cas.ts';
import { RegistryFailure } from './registry-failure.ts';
import { createTlsContext, type TlsFiles } from './tls-context.ts';

export interface Connections {
  /** The dispatcher for the host of `url`. Throws RegistryFailure for unusable settings. */
  to(url: URL): Promise<Dispatcher>;
  /** Makes later connections also trust the machine's CAs, where companies add their own. */
  trustMachine(): void;
  close(): Promise<void>;
}

export interface ConnectionsOptions {
  readonly env: Environment;
  /** `host[:port]` → its certificates. */
  readonly tlsOf: (host: string) => TlsFiles | undefined;
}

const CONNECT_TIMEOUT_MS = 15_000;

export function createConnections({ env, tlsOf }: ConnectionsOptions): Connections {
  const dispatchers = new Map<string, Promise<Dispatcher>>();
  const contexts = new Map<string, ReturnType<typeof createTlsContext>>();
  // The host's CAs. They are loaded lazily, because loading takes 0.2 s and the CAs of Node.js are
  // usually enough.
  let authorities: Promise<string[]> | undefined;

  const tlsOptions = async (files: TlsFiles = {}) => {
    const key = `${JSON.stringify(files)} ${authorities !== undefined}`;
    const trusted = authorities ?? [];
    const create = async () => createTlsContext(files, await trusted);
    const secureContext = await remember(contexts, key, create);
    return { secureContext, rejectUnauthorized: files.insecureSkipVerify !== true };
  };

  const create = async (url: URL, proxy: URL | undefined): Promise<Dispatcher> => {
    const tls = url.protocol === 'https:' ? await tlsOptions(tlsOf(url.host)) : {};
    const connect = { timeout: CONNECT_TIMEOUT_MS, ...tls };
    if (proxy === undefined) return new Agent({ connect });
    const isSecure = proxy.protocol === 'https:';
    return createProxyAgent(proxy, {
      connect,
      connectProxy: {
        timeout: CONNECT_TIMEOUT_MS,
        ...(isSecure ? await tlsOptions(tlsOf(proxy.host)) : {}),
      },
    });
  };

  return {
    async to(url) {
      const proxy = proxyTo(url, env);
      const key = `${url.origin} ${proxy?.href ?? ''} ${authorities !== undefined}`;
      return remember(dispatchers, key, () => create(url, proxy));
    },
    trustMachine() {
      authorities ??= trustedCaCertificates(env);
    },
    async close() {
      const all = [...dispatchers.values()];
      dispatchers.clear();
      await Promise.allSettled(all.map(async (dispatcher) => (await dispatcher).destroy()));
    },
  };
}

/** Memoizes `create`. Failures are not cached, because a missing file may appear later. */
async function remember<T>(
  known: Map<string, Promise<T>>,
  key: string,
  create: () => Promise<T>,
): Promise<T> {
  const found = known.get(key) ?? create();
  known.set(key, found);
  try {
    return await found;
  } catch (error) {
    known.delete(key);
    throw error;
  }
}

function proxyTo(url: URL, env: Environment): URL | undefined {
  try {
    return proxyFor(url, env);
  } catch (error) {
    if (!(error instanceof OrdinalError)) throw error;
    throw new RegistryFailure('unreachable', error.message, { advice: error.action ?? '' });
  }
}
