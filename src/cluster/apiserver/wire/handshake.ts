// TLS on connections over which a request is sent as soon as both sides trust each other.
import type { TLSSocket } from 'node:tls';

/**
 * Resolves when the connection is secure. Send the request in the same turn of the event loop:
 * newer Node.js takes a connection on which something waits to be read before its request
 * for a broken one, and the other side's part of the handshake, or its session tickets, are just
 * that. Throws what ended the connection.
 */
export async function handshake(socket: TLSSocket): Promise<TLSSocket> {
  // A later user of it notices that it has ended.
  socket.on('error', () => {});
  await new Promise<void>((resolve, reject) => {
    socket.once('secureConnect', resolve);
    socket.once('error', reject);
    socket.once('close', () => reject(new Error('EOF')));
  });
  return socket;
}
