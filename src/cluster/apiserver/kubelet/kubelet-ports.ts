// Listens on each node's kubelet port, for monitoring. The server is loaded on first connection.
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { errorMessage } from '../../../core/base/errors.ts';
import { KUBELET_PORT } from '../../../core/base/node-connection.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { HttpsServer } from '../https-server.ts';
import type { KubeletServerOptions } from './kubelet-server.ts';

export interface KubeletPortsOptions extends Omit<KubeletServerOptions, 'node'> {
  /** False while a node is cut off or has no power. */
  readonly isConnected: (node: string) => boolean;
}

export class KubeletPorts implements Runnable {
  readonly #options: KubeletPortsOptions;
  readonly #listeners = new Map<string, Promise<Server>>();
  readonly #servers = new Map<string, Promise<HttpsServer>>();
  #isStopped = false;

  constructor(options: KubeletPortsOptions) {
    this.#options = options;
  }

  /**
   * Returns the node's kubelet port. The port is opened on the first call, by which time the node
   * has its address. Undefined if no port is open.
   */
  async portOf(node: KubeletServerOptions['node']): Promise<number | undefined> {
    if (this.#isStopped) return undefined;
    const listener = this.#listeners.get(node.name) ?? this.#open(node);
    this.#listeners.set(node.name, listener);
    return ((await listener).address() as AddressInfo | null)?.port;
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const listener of this.#listeners.values()) (await listener).close();
    for (const server of await Promise.allSettled(this.#servers.values())) {
      if (server.status === 'fulfilled') await server.value.stop();
    }
  }

  async #open(node: KubeletServerOptions['node']): Promise<Server> {
    const listener = createServer({ noDelay: true, pauseOnConnect: true });
    listener.on('connection', (socket) => void this.#accept(node, socket));
    const listen = (port: number) => once(listener.listen(port, node.address), 'listening');
    try {
      // Fall back to any free port, because nodes without their own network namespace share their
      // addresses with other clusters.
      await listen(KUBELET_PORT).catch(() => listen(0));
    } catch (error) {
      const facts = { node: node.name, error: errorMessage(error) };
      this.#options.logger.warn('cannot open a kubelet port for a node', facts);
    }
    return listener;
  }

  async #accept(node: KubeletServerOptions['node'], socket: Socket): Promise<void> {
    socket.on('error', () => {}); // handled by the close event
    if (!this.#options.isConnected(node.name)) return void socket.resetAndDestroy();
    const server =
      this.#servers.get(node.name) ??
      import('./kubelet-server.ts').then(({ createKubeletServer }) =>
        createKubeletServer({ ...this.#options, node }),
      );
    this.#servers.set(node.name, server);
    try {
      (await server).accept(socket);
    } catch (error) {
      socket.destroy();
      this.#options.logger.error('cannot start the kubelet server of a node', {
        error: errorMessage(error),
      });
    }
  }
}
