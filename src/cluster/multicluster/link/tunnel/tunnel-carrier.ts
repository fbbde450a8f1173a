// Opens the tunnels of a server in the machine's network, and a listener in the cluster's network.
// The network process sends the traffic for linked clusters to that listener.
import { createServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { systemClock, type Timer } from '../../../../core/base/clock.ts';
import type { Logger } from '../../../../core/base/logger.ts';
import { machineSockets, type ListenerSockets } from '../../../net/services/listener-sockets.ts';
import { acceptFlow, LINK_LISTENER } from '../../../net/transport/flow.ts';
import type { LinkTransport } from '../link-transport.ts';
import { connectStream } from './pod-flows.ts';
import { LinkTunnel } from './tunnel.ts';

const AGAIN_MS = 15_000;

/** Access to the host's network, for a server that runs in the cluster's network. */
interface Outside {
  readonly dial: (host: string, port: number) => (() => Promise<Duplex>) | undefined;
  readonly listen: ListenerSockets['listen'];
}

export interface LinkedPodNetwork {
  readonly network: string;
  /** Tells the network process which networks to forward to the server. */
  readonly setLinked: (networks: readonly string[]) => void;
}

/**
 * Creates the carrier of tunnels. `inside` is absent if the server runs directly in the host's
 * network.
 */
export function createLinkTransport(
  inside: { readonly outside: Outside; readonly pods: LinkedPodNetwork } | undefined,
  logger: Logger,
): LinkTransport {
  const { outside, pods } = inside ?? {};
  const carriesPods = pods !== undefined;
  const tools = {
    clock: systemClock,
    carriesPods,
    dial: (host: string, port: number) =>
      outside?.dial(host, port)?.() ?? connectStream(host, port),
    listen: outside?.listen ?? machineSockets.listen,
  };
  return {
    podNetwork: pods?.network,
    setLinked: (networks) => pods?.setLinked(networks),
    openTunnel: (options) => new LinkTunnel(options, tools),
    takeFlows: (open) => (carriesPods ? openLinkListener(open, logger) : () => {}),
  };
}

function openLinkListener(
  open: Parameters<LinkTransport['takeFlows']>[0],
  logger: Logger,
): () => void {
  const listener = createServer({ allowHalfOpen: true, noDelay: true }, (socket: Socket) => {
    socket.on('error', () => {});
    void acceptFlow(socket, open);
  });
  const listen = () =>
    void listener.listen({ host: LINK_LISTENER.address, port: LINK_LISTENER.port });
  let again: Timer | undefined;
  listener.on('error', ({ message }) => {
    logger.error('pods cannot reach linked clusters', { error: message });
    if (!listener.listening) again = systemClock.schedule(AGAIN_MS, listen);
  });
  listen();
  return () => {
    again?.cancel();
    listener.close();
  };
}
