// Repeats reads that fail for a moment. outage-retries.ts is for commands that outlast an outage.
import { StatusError } from '../api/meta/status-error.ts';
import { keepAlive, sleep, type Clock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import { createClient } from './create-client.ts';
import type { OpenCluster } from './open-cluster.ts';
import type { TransportRequest } from './transport.ts';

/** Long enough for an election in etcd, and short enough for a person who waits for an error. */
const PAUSES_MS = [100, 400, 1000, 2000];

/** Whether the same request may well succeed a little later. */
export function isTransient(error: unknown): boolean {
  if (error instanceof StatusError) return error.code >= 500 || error.code === 429;
  return error instanceof OrdinalError && error.code === 'ORD_CONNECTION';
}

/** A dry run counts as a read. */
export function withRepeatedReads(cluster: OpenCluster, clock: Clock): OpenCluster {
  const { transport } = cluster.client;
  const request = async (transportRequest: TransportRequest) => {
    const isRead =
      transportRequest.method === 'GET' || transportRequest.query?.['dryRun'] !== undefined;
    for (const pauseMs of isRead ? PAUSES_MS : []) {
      try {
        return await transport.request(transportRequest);
      } catch (error) {
        if (!isTransient(error)) throw error;
      }
      await keepAlive(clock, sleep(clock, pauseMs, transportRequest.signal));
    }
    return await transport.request(transportRequest);
  };
  const client = createClient({
    request,
    watch: (transportRequest, handler) => transport.watch(transportRequest, handler),
    close: () => transport.close(),
  });
  return { ...cluster, client };
}
