// Tells a command that is about to stop pods which of them would lose their database.
import type { Pod } from '../../core/api/generated/types.ts';
import { formatSelector } from '../../core/api/meta/labels.ts';
import { namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../core/api/meta/status-error.ts';
import { pods } from '../../core/api/resources.ts';
import { isLoss } from '../../core/base/pure/concern.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import { parsedSelector } from '../../core/workload/plan/selector.ts';
import { serversOfPod } from '../catalog/plan/data/servers.ts';
import { workloadOf } from '../catalog/plan/data/workload.ts';
import { confirmFindings } from './confirm-findings.ts';
import type { PodWithDataOutside } from './plan/finding-states.ts';
import { stopLossesOf } from './plan/stop-losses.ts';
import { readDataOutside } from './read-databases.ts';

/** Like `readDataOutside`, but looks at the PVCs if the command would otherwise have to ask. */
export async function examineStops(
  cluster: OpenCluster,
  stopped: readonly Pod[],
  work?: Partial<OperationContext>,
): Promise<PodWithDataOutside[]> {
  const found = await readDataOutside(cluster.client, stopped);
  const wouldAsk = stopLossesOf(found).some(isLoss);
  return wouldAsk ? await confirmFindings(cluster, found, work) : found;
}

/** The pods of a workload that has a known database and a PVC. */
export async function readDatabasePods(client: Client, object: KubernetesObject): Promise<Pod[]> {
  const workload = workloadOf(object);
  const isDatabase = workload && serversOfPod(workload.pod).length > 0;
  return isDatabase ? await readPodsWithClaims(client, object) : [];
}

/** The pods of a workload that has a PVC. None if they may not be listed. */
export async function readPodsWithClaims(client: Client, object: KubernetesObject): Promise<Pod[]> {
  const workload = workloadOf(object);
  if (!workload?.disks.length) return [];
  const selector = parsedSelector(workload.selector);
  if (!selector) return [];
  const selection = { namespace: namespaceOf(object), labelSelector: formatSelector(selector) };
  const list = await listAll(client.resource(pods), selection).catch(ignoring(isForbidden));
  return list?.items ?? [];
}
