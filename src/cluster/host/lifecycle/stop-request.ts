// Lets a user stop a server through its API when that user may not send it signals. This serves the
// user who started it with sudo, who has administrator permissions in the cluster.
import { isAlreadyExists, isNotFound } from '../../../core/api/meta/status-error.ts';
import { configMaps } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { systemRandom } from '../../../core/base/random.ts';
import type { Client } from '../../../core/client/client.ts';
import { createInformerFactory } from '../../../core/client/informer-factory.ts';

const REQUEST = { namespace: 'kube-system', name: 'ordinal-stop' };

/** Resolves once the stop request has been written. */
export async function askToStop(client: Client, now: boolean): Promise<void> {
  const request = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: REQUEST,
    data: { now: `${now}` },
  };
  await client
    .resource(configMaps)
    .create(request)
    .catch((error: unknown) => {
      if (!isAlreadyExists(error)) throw error;
    });
}

/** Calls `stop` for each request, ignoring any request left from an earlier server. */
export async function watchStopRequests(
  client: Client,
  stop: (now: boolean) => void,
): Promise<{ stop(): Promise<void> }> {
  const forget = () =>
    client
      .resource(configMaps)
      .delete(REQUEST)
      .catch((error: unknown) => {
        if (!isNotFound(error)) throw error;
      });
  await forget();
  const tools = { clock: systemClock, random: systemRandom, logger: silentLogger };
  const informers = createInformerFactory({ client, ...tools });
  const { namespace, name } = REQUEST;
  const selection = { namespace, fieldSelector: `metadata.name=${name}` };
  informers.informer(configMaps, selection).addEventHandler({
    add({ data }) {
      void forget().finally(() => stop(data?.['now'] === 'true'));
    },
  });
  await informers.start();
  return informers;
}
