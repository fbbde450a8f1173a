// The listeners that accept the pods' outbound connections: one per destination port, for all
// addresses. Each is opened with the first connection to its port.
import type { Server, Socket } from 'node:net';

export interface EgressListenersOptions {
  /**
   * Listens on a port in the pods' network. The first call is slow, because it must start a helper
   * program there.
   */
  readonly open: (port: number) => Promise<Server>;
  readonly accept: (pod: Socket) => void;
}

export interface EgressListeners {
  /** Resolves when connections to `port` are accepted. */
  readonly listen: (port: number) => Promise<void>;
  stop(): void;
}

/**
 * The maximum number of listeners. Beyond it, the least recently used listener is closed, but its
 * accepted connections stay open.
 */
const LISTENERS_MAX = 1000;

export function createEgressListeners({ open, accept }: EgressListenersOptions): EgressListeners {
  const opened = new Map<number, Promise<Server>>();
  const start = async (port: number): Promise<Server> => {
    const server = await open(port);
    // Sets these options again, because they are lost when a server is passed between processes.
    Object.assign(server, { allowHalfOpen: true, pauseOnConnect: true });
    server.on('connection', accept);
    server.on('error', () => {}); // out of file descriptors; the pod retries
    return server;
  };
  return {
    async listen(port) {
      const known = opened.get(port) ?? start(port);
      opened.delete(port); // marks it as most recently used
      opened.set(port, known);
      const [oldest] = opened.keys();
      if (oldest !== undefined && opened.size > LISTENERS_MAX) {
        void opened.get(oldest)?.then((server) => server.close());
        opened.delete(oldest);
      }
      await known.catch((error: unknown) => {
        if (opened.get(port) === known) opened.delete(port);
        throw error;
      });
    },
    stop() {
      for (const server of opened.values()) void server.then((it) => it.close()).catch(() => {});
      opened.clear();
    },
  };
}
