// Opens the additional API port through which envtest reaches a cluster with nodes.
import { readFileSync } from 'node:fs';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { ApiServerSettings } from '../../embedded/api-server-settings.ts';
import type { Embedded } from '../../embedded/embedded.ts';
import { machineSockets } from '../../net/services/listener-sockets.ts';
import type { HostNetworkAccess } from './serve-options.ts';

export function readApiServerFile(path: string | undefined): ApiServerSettings | undefined {
  if (path === undefined) return undefined;
  return JSON.parse(readFileSync(path, 'utf8')) as ApiServerSettings;
}

/** Listens in the host's network. Stops the cluster and throws `ORD_LISTEN` if it cannot. */
export async function openSecurePort(
  embedded: Embedded,
  { host, port }: ApiServerSettings['address'],
  outside: HostNetworkAccess | undefined,
): Promise<void> {
  try {
    const listener = await (outside ?? machineSockets).listen({ address: host, port });
    listener.on('connection', (socket) => embedded.accept(socket.setNoDelay()));
    // Accept errors, such as a lack of file descriptors, are ignored because the client retries.
    listener.on('error', () => {});
  } catch (cause) {
    await embedded.stop();
    const message = `cannot listen on ${host}:${port}: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_LISTEN', message, { cause });
  }
}
