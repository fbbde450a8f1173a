// The aggregation layer: which extension API servers exist, how to reach them, and what they serve.
import type { Runnable } from '../../../core/base/runnable.ts';
import { createRemoteApis, type GroupVersions, type RemoteApis } from './remote-apis.ts';
import {
  createRemoteClient,
  type RemoteClient,
  type RemoteClientOptions,
} from './remote-client.ts';
import { createRemoteDiscovery, type RemoteDiscovery } from './remote-discovery.ts';

/**
 * The parts of the aggregation layer. They can be used before `start` is called, and `stop` closes
 * their connections.
 */
export interface Aggregation extends Runnable {
  readonly apis: RemoteApis;
  readonly client: RemoteClient;
  readonly discovery: RemoteDiscovery;
}

/** `standIns` are the group versions that this server serves while no extension server does. */
export function createAggregation(
  options: RemoteClientOptions & { readonly standIns?: GroupVersions },
): Aggregation {
  const apis = createRemoteApis(options.store, options.standIns);
  const client = createRemoteClient(options);
  return {
    apis,
    client,
    discovery: createRemoteDiscovery({ apis, client, clock: options.clock }),
    start: () => Promise.resolve(),
    stop: async () => client.close(),
  };
}
