// Looks for a Sentinel that runs in pods of its own, and may promote a member of a set.
import { type KubernetesObject } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { deployments, statefulSets } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { watcherOfPrimary } from '../../members/plan/companions.ts';
import { memberSettingsOf } from '../../members/plan/member-settings.ts';
import {
  runsRedis,
  looksLikeSentinel,
  watcherOf,
  type Watcher,
} from '../../members/plan/sentinels.ts';
import { servicesAmong } from '../../members/plan/service-hosts.ts';
import { readSettingObjects } from '../../members/setting-objects.ts';
import { type Surroundings } from '../steps.ts';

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
  for (const workload of workloads) configs.push(...(await readSettingObjects(client, workload)));
  const far = watcherOf(set, workloads, configs);
  if (far?.namesSet) return far;
  const around = {
    workloads: [...near.sets, ...everywhere],
    sentinels: [...near.pods, ...workloads],
  };
  return watcherOfPrimary(set, around, [...near.objects, ...configs]) ?? beside ?? far;
}
