// Reads a set's objects from all its clusters. Nothing is cached: a watch that has stalled would
// show members as ready that are not.
import { nameOf, splitKey } from '../../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../../core/api/meta/status-error.ts';
import { type AnySet, ordinalSets } from '../../../core/api/ordinal/any-set.ts';
import { parsePodName, POD_NAME_LABEL } from '../../../core/api/ordinal/pod-identity.ts';
import { persistentVolumeClaims, podDisruptionBudgets, pods } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import type { ObjectsInCluster } from '../plan/divided/observation.ts';

/**
 * Reads the PDBs first and the set last, so that the set that drives decisions is never older than
 * the pods.
 */
export async function readCluster(client: Client, key: string): Promise<ObjectsInCluster> {
  const place = splitKey(key);
  const { namespace, name } = place;
  const budgets = await readBudgets(client, place);
  const [podList, claimList] = await Promise.all([
    listAll(client.resource(pods), { namespace, labelSelector: POD_NAME_LABEL }),
    listAll(client.resource(persistentVolumeClaims), { namespace }),
  ]);
  const set = await client.resource(ordinalSets).get(place).catch(ignoring(isNotFound));
  const parentOf = (object: Pick<AnySet, 'metadata'>) => parsePodName(nameOf(object)).parent;
  return {
    set,
    budget: budgets.find((budget) => nameOf(budget) === name),
    budgets,
    pods: podList.items.filter((pod) => parentOf(pod) === name),
    claims: claimList.items.filter((claim) => parentOf(claim).endsWith(`-${name}`)),
  };
}

/**
 * Lists the namespace's PDBs. A link from an earlier release lacks the permission to list them, and
 * then only the set's own PDB is read.
 */
async function readBudgets(client: Client, place: { namespace: string; name: string }) {
  const api = client.resource(podDisruptionBudgets);
  const listed = await listAll(api, { namespace: place.namespace }).catch(ignoring(isForbidden));
  if (listed) return listed.items;
  const own = await api.get(place).catch(ignoring(isNotFound));
  return own ? [own] : [];
}

/** A combined version that changes when any observed object changes. */
export function combinedVersionOf(seen: ReadonlyMap<string, ObjectsInCluster>): string {
  const objects = [...seen.values()].flatMap((one) => [one.set, one.budgets, one.pods, one.claims]);
  return objects
    .flat()
    .map((object) => object?.metadata.resourceVersion)
    .join();
}
