// Waits for the TLS handshake of an outgoing connection.
import type { TLSSocket } from 'node:tls';

/**
 * Resolves when the handshake is done, or throws the connection's error. Send the request in the
 * same event loop turn: newer Node.js treats a socket with unread data, such as session tickets, as
 * broken.
 */
export async function waitForTlsHandshake(socket: TLSSocket): Promise<TLSSocket> {
  // Ignore errors after the handshake. They close the socket, which later readers and writers
  // notice.
  socket.on('error', () => {});
  await new Promise<void>((resolve, reject) => {
    socket.once('secureConnect', resolve);
    socket.once('error', reject);
    socket.once('close', () => reject(new Error('EOF')));
  });
  return socket;
}
