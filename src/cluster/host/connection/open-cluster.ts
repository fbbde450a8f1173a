// Connects to the user's cluster, which is found as kubectl finds it.
import { systemClock } from '../../../core/base/clock.ts';
import { silentLogger, type Logger } from '../../../core/base/logger.ts';
import { createHttpTransport } from '../../../core/client/connection/http-transport.ts';
import { createClient } from '../../../core/client/create-client.ts';
import type { NamedClient } from '../../../core/client/named-client.ts';
import type { ClusterOptions, OpenCluster } from '../../../core/client/open-cluster.ts';
import { findConnection } from './api-connection.ts';

interface OpenedCluster extends OpenCluster {
  readonly client: NamedClient;
}

/** For the commands that people run. Throws OrdinalError `ORD_KUBECONFIG`. */
export function openCluster(options: ClusterOptions = {}): OpenedCluster {
  return open(options, { logger: silentLogger, isController: false });
}

/**
 * For controllers and other programs: in a pod, its ServiceAccount comes before `~/.kube/config`.
 * Throws OrdinalError `ORD_KUBECONFIG`.
 *
 * @example
 * ```ts
 * import { openCluster, pods } from 'ordinalset';
 *
 * const { client, namespace } = openCluster();
 * const { items } = await client.resource(pods).list({ namespace, labelSelector: 'app=nginx' });
 * for (const pod of items) console.log(pod.metadata.name, pod.status?.phase);
 * ```
 */
export function openClusterAsController(
  options: ClusterOptions = {},
  logger: Logger = silentLogger,
): OpenedCluster {
  return open(options, { logger, isController: true });
}

function open(
  options: ClusterOptions,
  { logger, isController }: { logger: Logger; isController: boolean },
) {
  const { kubeconfig, context } = options;
  const connection = findConnection(kubeconfig, process.env, { context, isController });
  const transport = createHttpTransport({
    ...connection,
    userAgent: options.userAgent ?? 'ordinal',
    clock: systemClock,
    logger,
    environment: process.env,
  });
  return {
    client: createClient(transport),
    connection,
    namespace: options.namespace ?? connection.namespace,
  };
}
