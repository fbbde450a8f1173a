// Reads the set in the cluster that a stored one stands for.
import { namespacedName, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { statefulSets } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { withAcceptedSpec } from '../../core/workload/accepted-set.ts';

/**
 * Reads the live set of this name, of either kind. A StatefulSet may have become an OrdinalSet
 * since the backup, or the reverse.
 */
export async function liveSet(
  client: Client,
  set: Pick<KubernetesObject, 'metadata'>,
): Promise<AnySet | undefined> {
  const name = namespacedName(set);
  const unlessHidden = ignoring(isNotFoundOrForbidden);
  const ours = await client.resource(ordinalSets).get(name).catch(unlessHidden);
  if (ours) return (await withAcceptedSpec(ours, client)).set;
  return await client.resource(statefulSets).get(name).catch(unlessHidden);
}
