// Connects to the user's cluster, which is found as kubectl finds it.
import { systemClock } from '../../../core/base/clock.ts';
import { silentLogger, type Logger } from '../../../core/base/logger.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createHttpTransport } from '../../../core/client/connection/http-transport.ts';
import type { NamedClient } from '../../../core/client/named-client.ts';
import type { ClusterOptions, OpenCluster } from '../../../core/client/open-cluster.ts';
import { findConnection } from './api-connection.ts';

interface OpenedCluster extends OpenCluster {
  readonly client: NamedClient;
}

/** Throws OrdinalError `ORD_KUBECONFIG`. */
export function openCluster(
  options: ClusterOptions = {},
  logger: Logger = silentLogger,
): OpenedCluster {
  const connection = findConnection(options.kubeconfig, process.env, options.context);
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
