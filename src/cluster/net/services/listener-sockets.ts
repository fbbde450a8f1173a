// The sockets that port-listeners.ts uses. They are either opened on the host, or passed in from
// the cluster's network.
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { createServer, type Server, type Socket } from 'node:net';
import type { Destination } from '../egress/plan/access.ts';

/** Both throw Node's error. */
export interface ListenerSockets {
  readonly listen: (at: Destination) => Promise<Server>;
  bind(at: Destination): Promise<UdpSocket>;
}

export interface Datagram {
  /** Identifies the client and the address that it sent to. */
  readonly key: string;
  readonly client: string;
  readonly data: Buffer;
  readonly answer: (data: Buffer) => void;
}

export const machineSockets: ListenerSockets = {
  listen: ({ address, port }) =>
    new Promise((resolve, reject) => {
      const server = createServer().once('error', reject);
      server.listen({ host: address, port }, () => resolve(server));
    }),
  bind: ({ address, port }) =>
    new Promise((resolve, reject) => {
      const socket = createSocket('udp4').once('error', reject);
      socket.bind({ address, port }, () => resolve(socket));
    }),
};

/**
 * Returns a function that closes the port; throws Node's error. Accepted connections are paused.
 */
export async function serveConnections(
  sockets: ListenerSockets,
  at: Destination,
  onConnection: (client: Socket) => void,
): Promise<() => void> {
  const server = await sockets.listen(at);
  // Sets these options here, because they are lost when a server is passed between processes.
  Object.assign(server, { allowHalfOpen: true, pauseOnConnect: true });
  server.on('connection', onConnection);
  server.on('error', () => {}); // out of file descriptors; the client retries
  return () => void server.close();
}

/** Like `serveConnections`, for UDP. */
export async function serveDatagrams(
  sockets: ListenerSockets,
  at: Destination,
  onDatagram: (datagram: Datagram) => void,
): Promise<() => void> {
  const socket = await sockets.bind(at);
  let isOpen = true;
  socket.on('error', () => {});
  socket.on('message', (data, from) => {
    const key = `${from.address} ${from.port} ${at.address} ${at.port}`;
    const answer = (reply: Buffer) => {
      if (isOpen) socket.send(reply, from.port, from.address, () => {});
    };
    onDatagram({ key, client: from.address, data, answer });
  });
  return () => {
    isOpen = false;
    socket.close();
  };
}
