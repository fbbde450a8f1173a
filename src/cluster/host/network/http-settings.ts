// The host resources that Ingresses and Gateways need: loopback ports and lookups in the cluster's
// DNS.
import { systemClock } from '../../../core/base/clock.ts';
import type { HttpSettings } from '../../embedded/http-routing.ts';
import { machineSockets } from '../../net/services/listener-sockets.ts';
import { DNS_SERVICE_ADDRESS } from '../../node/runtime/cluster-network.ts';
import type { MachinePorts } from '../directory/server-record.ts';
import type { HostNetworkAccess, ServeOptions } from '../lifecycle/serve-options.ts';

export type HttpPorts = Omit<MachinePorts, 'registryPort'>;

export interface MachineHttp {
  readonly settings: HttpSettings;
  ports(): HttpPorts;
  /** Call this when the server is ready. `onChange` is called when the open ports change. */
  follow(dnsPort: number, onChange: () => void): void;
}

export function createMachineHttp(
  options: ServeOptions,
  outside: HostNetworkAccess | undefined,
): MachineHttp {
  const arePodsPlain = options.runtime.name !== 'sandbox';
  let ports: HttpPorts = {};
  let dns = DNS_SERVICE_ADDRESS;
  let tell = () => {};
  const resolve = async (name: string) => {
    const { Resolver } = await import('node:dns/promises');
    const resolver = new Resolver({ tries: 2 });
    resolver.setServers([dns]);
    return (await resolver.resolve4(name))[0] ?? name;
  };
  return {
    settings: {
      ...options.http,
      arePodsPlain,
      portMappings: options.layout?.ports ?? [],
      onPorts({ http: httpPort, https: httpsPort }) {
        if (httpPort === ports.httpPort && httpsPort === ports.httpsPort) return;
        ports = { httpPort, httpsPort };
        tell();
      },
      async loadFront(issue) {
        const { createHttpProxy } = await import('../../net/ingress/proxy/http-proxy.ts');
        const { listen } = outside ?? machineSockets;
        return createHttpProxy({ listen, issue, resolve, clock: systemClock });
      },
    },
    ports: () => ports,
    follow(dnsPort, onChange) {
      if (arePodsPlain) dns = `127.0.0.1:${dnsPort}`;
      tell = onChange;
    },
  };
}
