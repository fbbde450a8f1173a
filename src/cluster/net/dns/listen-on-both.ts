// Finds a port that is free for both TCP and UDP. The system allocates ports for each separately.
import type { Socket as UdpSocket } from 'node:dgram';
import type { AddressInfo, Server } from 'node:net';

/** Enough attempts even if half of all UDP ports are in use. */
const TRIES_MAX = 20;

export interface SocketOpeners {
  listen(port: number): Promise<Server>;
  bind(port: number): Promise<UdpSocket>;
}

/**
 * Listens on `wanted` with both TCP and UDP; 0 picks a port that is free for both. On failure,
 * closes everything and rethrows the error from `openers`.
 */
export async function listenOnTcpAndUdp(
  wanted: number,
  openers: SocketOpeners,
): Promise<{ tcp: Server; udp: UdpSocket; port: number }> {
  for (let tries = 1; ; tries++) {
    const tcp = await openers.listen(wanted);
    const { port } = tcp.address() as AddressInfo;
    try {
      return { tcp, udp: await openers.bind(port), port };
    } catch (error) {
      tcp.close();
      if (wanted !== 0 || tries === TRIES_MAX) throw error;
    }
  }
}
