// Tells a command that is about to stop pods which of them would lose their database.
import type { Pod } from '../../core/api/generated/types.ts';
import { namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { formatSelector } from '../../core/api/meta/labels.ts';
import { ignoring, isForbidden } from '../../core/api/meta/status-error.ts';
import { pods } from '../../core/api/resources.ts';
import { listAll } from '../../core/client/list-all.ts';
import { parsedSelector } from '../../core/workload/plan/selector.ts';
import { databaseOf } from '../catalog/plan/catalog.ts';
import { workloadOf } from '../catalog/plan/data/workload.ts';
import type { Client } from '../../core/client/client.ts';
import { stopLossesOf, type StopLosses } from './plan/stop-losses.ts';
import { readDataOutside } from './read-databases.ts';

export async function reviewStops(client: Client, stopped: readonly Pod[]): Promise<StopLosses> {
  return stopLossesOf(await readDataOutside(client, stopped));
}

/** The pods of a workload that has a known database and a PVC. None if they may not be listed. */
export async function readDatabasePods(client: Client, object: KubernetesObject): Promise<Pod[]> {
  const workload = workloadOf(object);
  if (!workload?.pod.containers?.some(databaseOf) || workload.disks.length === 0) return [];
  const selector = parsedSelector(workload.selector);
  if (!selector) return [];
  const selection = { namespace: namespaceOf(object), labelSelector: formatSelector(selector) };
  const list = await listAll(client.resource(pods), selection).catch(ignoring(isForbidden));
  return list?.items ?? [];
}
