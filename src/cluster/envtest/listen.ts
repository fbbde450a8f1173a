// Opens the port that a flag asks for.
import type { Server } from 'node:net';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';

/** Throws OrdinalError `ORD_LISTEN`. */
export function listen(
  server: Server,
  { host, port }: { readonly host: string; readonly port: number },
): Promise<void> {
  return new Promise((resolve, reject) => {
    server.on('error', (cause) => {
      const message = `cannot listen on ${host}:${port}: ${errorMessage(cause)}`;
      reject(new OrdinalError('ORD_LISTEN', message, { cause }));
    });
    server.listen({ host, port }, resolve);
  });
}
