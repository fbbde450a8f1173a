// The databases that a set runs, also in images that the catalog does not know. Pure.
import { controllerOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { DATABASES_GROUP } from '../../../core/api/ordinal/operator-names.ts';
import { podSpecsOf } from '../../../core/workload/plan/pod-specs.ts';
import { serversOfPod } from '../../catalog/plan/data/servers.ts';
import type { Database } from '../../catalog/plan/database.ts';

export const databasesOfSet = (set: AnySet): Database[] =>
  podSpecsOf(set)
    .flatMap(serversOfPod)
    .map(({ database }) => database);

/** The MongoDB or Cassandra that controls the set. */
export function owningDatabaseOf(set: KubernetesObject) {
  const owner = controllerOf(set);
  return owner?.apiVersion.startsWith(`${DATABASES_GROUP}/`) ? owner : undefined;
}
