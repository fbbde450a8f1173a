// Connects SOCKS clients: to names and addresses of the cluster, and directly to all others.
import type { Server, Socket } from 'node:net';
import { isDottedIpv4, isLoopback } from '../../../core/api/meta/ip-address.ts';
import { findInZone } from '../dns/search.ts';
import type { Zone } from '../dns/zone.ts';
import { dialFirst } from '../transport/dial.ts';
import type { ServiceProxy } from './service-proxy.ts';
import { createSocksServer } from './socks-server.ts';

export interface SocksDialerOptions {
  readonly zone: () => Zone;
  /** Whether the address belongs to this cluster or to a linked one. */
  readonly isInside: (address: string) => boolean;
  readonly services: Pick<ServiceProxy, 'connect'>;
  /** The address at which pods reach the host's loopback interface. */
  readonly hostAddress: string;
  readonly isOfOwner: (client: Socket) => Promise<boolean>;
  readonly onError: (error: Error) => void;
}

export interface SocksDialer {
  /** Port 0 stops listening. Open connections are kept. */
  listen(port: number): void;
}

/** Returns the function that connects a client to the host that it asks for. */
export function socksConnector(options: Omit<SocksDialerOptions, 'onError'>) {
  const { zone, isInside, services, hostAddress, isOfOwner } = options;
  const connect = async (host: string, port: number, client: Socket): Promise<Socket> => {
    const found = isDottedIpv4(host) ? [host] : findInZone(zone(), host);
    const other = await dial(found, port);
    // A local registry takes this process for the owner, so it must not connect other users to one.
    const peer = (other.remoteAddress ?? '').replace(/^::ffff:/, '');
    const isOfHost = isLoopback(peer) || (typeof found !== 'string' && found.includes(hostAddress));
    if (!isOfHost || (await isOfOwner(client))) return other;
    other.destroy();
    throw Object.assign(new Error('only the owner may reach the host'), { code: 'EACCES' });
  };
  const dial = async (found: string | readonly string[], port: number): Promise<Socket> => {
    if (typeof found === 'string') return await dialFirst([found], port);
    let failure: unknown;
    for (const address of found) {
      try {
        const destination = { address, port };
        return await (isInside(address)
          ? services.connect(destination)
          : dialFirst([address], port));
      } catch (error) {
        failure ??= error;
      }
    }
    throw failure;
  };
  return connect;
}

export function createSocksDialer({ onError, ...options }: SocksDialerOptions): SocksDialer {
  const connect = socksConnector(options);
  let current: { readonly port: number; readonly server: Server } | undefined;
  return {
    listen(port) {
      if (current?.port === port) return;
      current?.server.close();
      current =
        port === 0 ? undefined : { port, server: createSocksServer({ port, connect, onError }) };
    },
  };
}
