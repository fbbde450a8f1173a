// Connects to the user's cluster for the everyday commands, and says if there is none.
import { openCluster } from '../cluster/host/connection/open-cluster.ts';
import { StatusError } from '../core/api/meta/status-error.ts';
import { systemClock } from '../core/base/clock.ts';
import { OrdinalError } from '../core/base/errors.ts';
import type { ClusterOptions, OpenCluster } from '../core/client/open-cluster.ts';
import { withRepeatedReads } from '../core/client/repeated-reads.ts';
import { contextText } from './chosen-cluster.ts';

const NO_CLUSTER =
  'start a local cluster with `ordinal up --detach`, or choose another with --context';
const UNTRUSTED =
  "check the server and the certificate-authority in the kubeconfig; if it names no CA, add the cluster's CA to this machine's store, or set SSL_CERT_FILE to its file";

/** Throws an OrdinalError with `code` if nothing answers. */
export async function reachCluster(
  { namespace, ...options }: ClusterOptions,
  code: OrdinalError['code'] = 'ORD_CONNECTION',
): Promise<OpenCluster> {
  // An empty namespace, as from an unset variable, must not mean all namespaces.
  const cluster = openCluster({ ...options, ...(namespace && { namespace }) });
  await cluster.client.transport
    .request({ method: 'GET', path: '/version' })
    .catch((cause: unknown) => {
      if (cause instanceof StatusError) return;
      if (!(cause instanceof OrdinalError) || cause.code !== 'ORD_CONNECTION') throw cause;
      const action = /certificate|altnames/i.test(cause.message) ? UNTRUSTED : NO_CLUSTER;
      throw new OrdinalError(code, `cannot reach ${contextText(cluster)}: ${cause.message}`, {
        action,
        cause,
      });
    });
  return withRepeatedReads(cluster, systemClock);
}
