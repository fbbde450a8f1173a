// Connects in the network that this process lives in: the machine's.
import type { Socket } from 'node:net';
import { connectForRelay } from './relay.ts';

/** To the first address that accepts. Throws what the first failed with, as Node has it. */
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

/** Reads nothing yet, so that what the other side says first is not lost. */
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
