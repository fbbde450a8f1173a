// Starts an operator's server on an address that the user has specified.
import type { Server } from 'node:http';
import { OrdinalError } from '../../core/base/errors.ts';

/**
 * `address` is `HOST:PORT`, or `:PORT` for all interfaces. Resolves with the port. Throws
 * OrdinalError `ORD_LISTEN`.
 */
export async function listen(server: Server, address: string, what: string): Promise<number> {
  const [, host, port] = /^(\[.*\]|[^:]*):(\d{1,5})$/.exec(address) ?? [];
  try {
    if (host === undefined) throw new Error('the address is not of the form HOST:PORT');
    const where = { port: Number(port), ...(host && { host: host.replace(/^\[|\]$/g, '') }) };
    await new Promise<void>((resolve, reject) =>
      server.once('error', reject).listen(where, resolve),
    );
  } catch (cause) {
    const message = `cannot serve ${what} on ${address}: ${(cause as Error).message}`;
    throw new OrdinalError('ORD_LISTEN', message, { cause, action: 'choose another address' });
  }
  return (server.address() as { port: number }).port;
}

export async function close(server: Server): Promise<void> {
  const closed = new Promise((resolve) => server.close(resolve));
  server.closeAllConnections();
  await closed;
}
