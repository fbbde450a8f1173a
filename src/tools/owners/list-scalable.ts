// Lists the workloads that may mount a PVC, and that can be scaled to zero.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { deployments, statefulSets } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';

const KINDS: readonly ResourceDefinition[] = [deployments, statefulSets, ordinalSets];

/** Leaves out the kinds that are not served, or that the user may not list. */
export async function listScalable(client: Client, namespace: string): Promise<KubernetesObject[]> {
  const lists = await Promise.all(
    KINDS.map((kind) =>
      listAll(client.resource(kind), { namespace }).catch(ignoring(isNotFoundOrForbidden)),
    ),
  );
  return lists.flatMap((list) => list?.items ?? []);
}
