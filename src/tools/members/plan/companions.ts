// Recognizes the sets that are only one part of a database: its Sentinels, its arbiters, or the
// replicas of a primary that is another set. Pure.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { ordinalsOf } from '../../../core/api/ordinal/members.ts';
import { serversOfPod } from '../../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { databasesOfSet, STARTS_REDIS } from './databases-of-set.ts';
import { namesSet } from './member-addresses.ts';
import { memberSettingsOf } from './member-settings.ts';
import { sentinelSettingsOf, watcherOf, type Watcher } from './sentinels.ts';

/** The arbiters of MongoDB and Galera, and the witness of repmgr. */
const ARBITER_SETTING = /REPLICA_SET_MODE=arbiter|\bgarbd\b|REPMGR_NODE_TYPE=witness/;
const REPLICA_SETTING =
  /\b(replicaof|slaveof|pg_basebackup|primary_conninfo)\b|(MASTER|PRIMARY|SOURCE)_HOST\b/i;

/** Undefined unless the members only vote on, or watch over, the members of another workload. */
export function voterRoleOf(
  set: AnySet,
  objects: readonly KubernetesObject[],
): 'Sentinels' | 'arbiters' | undefined {
  if (runsOnlySentinel(set, objects)) return 'Sentinels';
  const databases = databasesOfSet(set);
  const words = [nameOf(set), podWorkloadOf(set).labels['app.kubernetes.io/component']].join();
  // A mongod learns only from the replica set's configuration that it is an arbiter.
  const isNamedSo = databases.some(({ name }) => name === 'MongoDB') && /\barbiter\b/.test(words);
  const isArbiter = isNamedSo || ARBITER_SETTING.test(memberSettingsOf(set, objects).used);
  return isArbiter ? 'arbiters' : undefined;
}

function runsOnlySentinel(set: AnySet, objects: readonly KubernetesObject[]): boolean {
  const settings = sentinelSettingsOf(set, objects);
  if (settings === undefined || STARTS_REDIS.test(settings)) return false;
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
    if (!REPLICA_SETTING.test(settings) || voterRoleOf(other, objects)) return false;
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
    if (!REPLICA_SETTING.test(settings)) continue;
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
