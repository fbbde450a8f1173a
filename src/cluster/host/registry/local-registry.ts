// The registry of a cluster: serves the socket that the launcher has opened, and publishes its
// address in the ConfigMap that Tilt and Skaffold read (KEP-1755).
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { configMaps } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import type { HostNetworkAccess } from '../lifecycle/serve-options.ts';
import type { Stranger } from '../network/connection-owner.ts';

export interface LocalRegistry {
  readonly port: number;
  stop(): void;
}

/**
 * Serves only the cluster's owner and root. Pods and image pulls count as the owner, whose
 * processes open their connections. The registry's code is loaded with the first request.
 */
export async function startRegistry(
  socket: { fd: number } | { host: string; port: number },
  directory: Pick<DataDirectory, 'images'>,
  host: Pick<HostNetworkAccess, 'findStranger'>,
): Promise<LocalRegistry> {
  const strangers = new WeakMap<Socket, Promise<Stranger | undefined>>();
  const strangerAt = (client: Socket) => {
    if (!strangers.has(client)) strangers.set(client, lookUp(client));
    return strangers.get(client)!;
  };
  const lookUp = async (client: Socket) => {
    const stranger = await host.findStranger(client).catch(() => ({}));
    // The port of a connection that has ended may already belong to another user.
    return client.destroyed ? {} : stranger;
  };
  let api: Promise<RequestListener> | undefined;
  const load = async () => {
    const { createRegistryApi } = await import('./registry-api.ts');
    const { PushedImages } = await import('./pushed-images.ts');
    return createRegistryApi(new PushedImages(directory), strangerAt);
  };
  // No timeout, because uploading a layer can take arbitrarily long.
  const server = createServer({ requestTimeout: 0 }, (request, response) => {
    void (api ??= load()).then((answer) => answer(request, response));
  });
  await once(server.listen(socket), 'listening');
  server.on('error', () => {}); // out of file descriptors; the client retries
  return {
    port: (server.address() as AddressInfo).port,
    stop: () => server.close().closeAllConnections(),
  };
}

const NAME = { namespace: 'kube-public', name: 'local-registry-hosting' };
const KEY = 'localRegistryHosting.v1';
/**
 * An annotation with a copy of the text that Ordinal wrote to the ConfigMap. If the ConfigMap has
 * any other text, the user wrote it, and it is kept.
 */
const ANNOUNCED = 'ordinal.dev/announced';

/**
 * Publishes the registry's address in the ConfigMap. `port` is undefined if the registry is
 * disabled.
 */
export async function announceRegistry(client: Client, port: number | undefined): Promise<void> {
  const api = client.resource(configMaps);
  const known = await api.get(NAME).catch(ignoring(isNotFound));
  const before = known?.metadata.annotations?.[ANNOUNCED];
  if (known && (before === undefined || before !== known.data?.[KEY])) return;
  if (port === undefined) {
    if (known) await api.delete(NAME);
    return;
  }
  const text = `host: "localhost:${port}"\nhostFromClusterNetwork: "host.ordinal.internal:${port}"\n`;
  const body = { metadata: { ...NAME, annotations: { [ANNOUNCED]: text } }, data: { [KEY]: text } };
  if (!known) await api.create({ apiVersion: 'v1', kind: 'ConfigMap', ...body });
  else if (before !== text) await api.patch(NAME, { type: 'merge', body });
}
