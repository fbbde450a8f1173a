// The databases that a set runs, also in images that the catalog does not know. Pure.
import { podSpecsOf } from '../../../core/api/core/pod/pod-specs.ts';
import { controllerOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { DATABASES_GROUP } from '../../../core/api/ordinal/operator-names.ts';
import { serversOfPod } from '../../catalog/plan/data/servers.ts';
import type { Database } from '../../catalog/plan/database.ts';

export const databasesOfSet = (set: AnySet): Database[] =>
  podSpecsOf(set)
    .flatMap(serversOfPod)
    .map(({ database }) => database);

/** A line that starts a server with data, and not a Sentinel. */
export const STARTS_REDIS = /(redis|valkey|keydb)-server(?![\w-]|.*--sentinel)/;

/** The catalog may take a script with `redis-cli` for a client, so the settings count too. */
export const runsRedis = (set: AnySet, settings: string) =>
  databasesOfSet(set).some(({ protocol }) => protocol?.name === 'redis') ||
  STARTS_REDIS.test(settings);

/** The MongoDB or Cassandra that controls the set. */
export function owningDatabaseOf(set: KubernetesObject) {
  const owner = controllerOf(set);
  return owner?.apiVersion.startsWith(`${DATABASES_GROUP}/`) ? owner : undefined;
}
