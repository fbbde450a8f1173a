// Looks for a Sentinel that runs in pods of its own, and may promote a member of a set.
import { podReferences } from '../../../core/api/core/pod/pod-references.ts';
import type { Pod } from '../../../core/api/generated/types.ts';
import { namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { configMaps, deployments, secrets, statefulSets } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { watcherOfPrimary } from '../../members/plan/companions.ts';
import { runsRedis } from '../../members/plan/databases-of-set.ts';
import { memberSettingsOf } from '../../members/plan/member-settings.ts';
import { looksLikeSentinel, watcherOf, type Watcher } from '../../members/plan/sentinels.ts';
import { servicesAmong } from '../../members/plan/service-hosts.ts';

interface Surroundings {
  /** The pods, the sets and the other objects in the namespace of the set. */
  readonly pods: readonly Pod[];
  readonly sets: readonly AnySet[];
  readonly objects: readonly KubernetesObject[];
}

/** Other namespaces count as far as the user may read them. */
export async function findSentinel(
  client: Client,
  set: AnySet,
  near: Surroundings,
): Promise<Watcher | undefined> {
  if (!runsRedis(set, memberSettingsOf(set, near.objects).used)) return undefined;
  const beside = watcherOf(set, near.pods, near.objects);
  if (beside?.namesSet) return beside;
  const everywhere: KubernetesObject[] = [];
  for (const kind of [statefulSets, deployments] as ResourceDefinition[]) {
    const list = await listAll(client.resource(kind), {}).catch(ignoring(isNotFoundOrForbidden));
    everywhere.push(...(list?.items ?? []));
  }
  const workloads = everywhere.filter(
    (workload) => podWorkloadOf(workload).replicas > 0 && looksLikeSentinel(workload),
  );
  const configs: KubernetesObject[] = servicesAmong(near.objects);
  for (const workload of workloads) {
    const used = podReferences({ metadata: {}, spec: podWorkloadOf(workload).pod } as Pod);
    const read = async (kind: ResourceDefinition, names: ReadonlySet<string>) => {
      for (const name of names) {
        const found = await client
          .resource(kind)
          .get({ namespace: namespaceOf(workload), name })
          .catch(ignoring(isNotFoundOrForbidden));
        if (found) configs.push(found);
      }
    };
    await read(configMaps, used.configMaps);
    await read(secrets, used.secrets);
  }
  const far = watcherOf(set, workloads, configs);
  if (far?.namesSet) return far;
  const around = {
    workloads: [...near.sets, ...everywhere],
    sentinels: [...near.pods, ...workloads],
  };
  return watcherOfPrimary(set, around, [...near.objects, ...configs]) ?? beside ?? far;
}
