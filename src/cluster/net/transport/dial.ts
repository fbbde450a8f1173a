// Opens connections in this process's network namespace, which is the host's.
import type { Socket } from 'node:net';
import { connectForRelay } from './relay.ts';

/** Connects to the first address that accepts. If all fail, throws Node's error for the first. */
export async function dialFirst(addresses: readonly string[], port: number): Promise<Socket> {
  let failure: unknown;
  for (const host of addresses) {
    try {
      return await dial(host, port);
    } catch (error) {
      failure ??= error;
    }
  }
  throw failure;
}

/** Leaves the socket paused, so that the peer's first bytes are not lost. */
function dial(host: string, port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connectForRelay({ host, port });
    socket.once('error', reject);
    socket.once('connect', () => {
      socket.off('error', reject);
      resolve(socket.pause());
    });
  });
}
