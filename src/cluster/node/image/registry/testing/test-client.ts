// A registry client that reaches only the test's own servers. Any other host counts as nonexistent,
// so no test leaves the machine.
import { Agent } from 'undici';
import { isLoopback } from '../../../../../core/api/meta/ip-address.ts';
import {
  createRegistryClient,
  type RegistryClient,
  type RegistryClientOptions,
} from '../client.ts';
import type { Connections } from '../connections.ts';
import type { Credential, Keyring } from '../credentials.ts';
import { FastForwardClock } from './fast-forward-clock.ts';

/** `routes`: host → URL of a server on loopback. The server sees the host as `x-host`. */
function connectionsTo(routes: Readonly<Record<string, string>>): Connections {
  const agent = new Agent();
  return {
    async to(url) {
      const origin = routes[url.host] ?? (isLoopback(url.hostname) ? url.origin : undefined);
      if (origin === undefined) {
        const error = new Error(`getaddrinfo ENOTFOUND ${url.hostname}`);
        throw Object.assign(error, { code: 'ENOTFOUND' });
      }
      return agent.compose((dispatch) => (options, handler) => {
        const headers = { ...(options.headers as Record<string, string>), 'x-host': url.host };
        return dispatch({ ...options, origin, headers }, handler);
      });
    },
    trustMachine: () => {},
    close: () => agent.destroy(),
  };
}

/** Logins by host. */
export function keyringOf(logins: Readonly<Record<string, readonly Credential[]>>): Keyring {
  return { lookup: async (host) => ({ credentials: logins[host] ?? [], notes: [] }) };
}

export interface TestClientOptions extends Partial<RegistryClientOptions> {
  readonly routes?: Readonly<Record<string, string>>;
}

export function createTestClient({ routes = {}, ...options }: TestClientOptions): RegistryClient {
  return createRegistryClient({
    clock: new FastForwardClock(),
    env: {},
    userAgent: 'test/1',
    keyring: keyringOf({}),
    connections: connectionsTo(routes),
    ...options,
  });
}
