// Listens before the API server is ready, and holds the connections until it is. This speeds up the
// start: envtest waits for the answer to a health check that has connected, but sleeps 100 ms after
// a refused connection.
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { listen } from './listen.ts';

export interface HeldPort {
  readonly address: AddressInfo;
  /** Passes the waiting connections, and all later ones, to the server. */
  handTo(accept: (socket: Socket) => void): void;
  close(): void;
}

/** Throws OrdinalError `ORD_LISTEN`. */
export async function holdPort(at: { host: string; port: number }): Promise<HeldPort> {
  const waiting: Socket[] = [];
  let accept = (socket: Socket): void => void waiting.push(socket.on('error', () => {}));
  const server = createServer({ noDelay: true, pauseOnConnect: true }, (socket) => accept(socket));
  await listen(server, at);
  return {
    address: server.address() as AddressInfo,
    handTo(ready) {
      accept = ready;
      for (const socket of waiting.splice(0)) if (!socket.destroyed) ready(socket);
    },
    close: () => void server.close(),
  };
}
