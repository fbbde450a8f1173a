// Recognizes the sets that are only one part of a database: its Sentinels, its arbiters, or the
// replicas of a primary that is another set. Pure.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { ordinalsOf } from '../../../core/api/ordinal/members.ts';
import { PEER_FACTS } from '../../catalog/plan/clustering-programs.ts';
import { SENTINEL } from '../../catalog/plan/clustering/sentinel.ts';
import { serversOfPod } from '../../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { databasesOfSet } from './databases-of-set.ts';
import { namesSet } from './member-addresses.ts';
import { memberSettingsOf } from './member-settings.ts';
import { sentinelSettingsOf, watcherOf, type Watcher } from './sentinels.ts';

const isArbiterSetting = (settings: string) =>
  PEER_FACTS.some(({ arbiterSetting }) => arbiterSetting?.test(settings));
const isReplicaSetting = (settings: string) =>
  /(MASTER|PRIMARY|SOURCE)_HOST\b/i.test(settings) ||
  PEER_FACTS.some(({ replicaSetting }) => replicaSetting?.test(settings));

/** Undefined unless the members only vote on, or watch over, the members of another workload. */
export function voterRoleOf(
  set: AnySet,
  objects: readonly KubernetesObject[],
): 'Sentinels' | 'arbiters' | undefined {
  if (runsOnlySentinel(set, objects)) return 'Sentinels';
  const databases = databasesOfSet(set);
  const words = [nameOf(set), podWorkloadOf(set).labels['app.kubernetes.io/component']].join();
  const isNamedSo = databases.some(({ peers }) => peers.arbiterName?.test(words));
  const isArbiter = isNamedSo || isArbiterSetting(memberSettingsOf(set, objects).used);
  return isArbiter ? 'arbiters' : undefined;
}

function runsOnlySentinel(set: AnySet, objects: readonly KubernetesObject[]): boolean {
  const settings = sentinelSettingsOf(set, objects);
  if (settings === undefined || SENTINEL.watcher.startsServer.test(settings)) return false;
  const { pod } = podWorkloadOf(set);
  return serversOfPod(pod).every(({ container }) => {
    const alone = { ...set, spec: { template: { spec: { ...pod, containers: [container] } } } };
    return sentinelSettingsOf(alone as AnySet, objects) !== undefined;
  });
}

/** The sets among `others` whose members replicate from this set. */
export function replicaSetsOf(
  set: AnySet,
  others: readonly AnySet[],
  objects: readonly KubernetesObject[],
): AnySet[] {
  const programs = new Set(databasesOfSet(set).map(({ name }) => name));
  return others.filter((other) => {
    if (nameOf(other) === nameOf(set) || ordinalsOf(other).length === 0) return false;
    if (!databasesOfSet(other).some(({ name }) => programs.has(name))) return false;
    const { used: settings } = memberSettingsOf(other, objects);
    if (!isReplicaSetting(settings) || voterRoleOf(other, objects)) return false;
    return namesSet({ workload: other, settings }, set, objects);
  });
}

/**
 * A Sentinel discovers the replicas of its primary, so it also watches a set that it does not name.
 * Replicas of replicas count too, because it discovers them after a failover.
 */
export function watcherOfPrimary(
  set: AnySet,
  near: { workloads: readonly KubernetesObject[]; sentinels: readonly KubernetesObject[] },
  objects: readonly KubernetesObject[],
): Watcher | undefined {
  const chain = new Set([set]);
  for (const replica of chain) {
    const { used: settings } = memberSettingsOf(replica, objects);
    if (!isReplicaSetting(settings)) continue;
    const namespaces = new Set([namespaceOf(replica), ...(settings.match(/[\w-]+/g) ?? [])]);
    for (const primary of near.workloads as readonly AnySet[]) {
      const isItself = nameOf(primary) === nameOf(set) && namespaceOf(primary) === namespaceOf(set);
      if (isItself || !namespaces.has(namespaceOf(primary))) continue;
      if (!namesSet({ workload: replica, settings }, primary, objects)) continue;
      const watcher = watcherOf(primary, near.sentinels, objects);
      if (watcher?.namesSet) return watcher;
      const runsSentinel = sentinelSettingsOf(primary, objects) !== undefined;
      if (runsSentinel && podWorkloadOf(primary).replicas > 0)
        return { object: primary, namesSet: true };
      chain.add(primary);
    }
  }
  return undefined;
}
