// The databases that a set runs, also in images that the catalog does not know. Pure.
import { podSpecsOf } from '../../../core/api/core/pod/pod-specs.ts';
import { controllerOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { DATABASES_GROUP } from '../../../core/api/ordinal/operator-names.ts';
import type { ClusteringProgram } from '../../catalog/plan/clustering-program.ts';
import { serversOfPod } from '../../catalog/plan/data/servers.ts';
import type { Database } from '../../catalog/plan/database.ts';

export const databasesOfSet = (set: AnySet): Database[] =>
  podSpecsOf(set)
    .flatMap(serversOfPod)
    .map(({ database }) => database);

/** The catalog may take a script for a client that it calls, so the settings count too. */
export const runsServerOf = (program: ClusteringProgram, set: AnySet, settings: string) =>
  databasesOfSet(set).some(({ protocol }) => protocol === program.database.protocol) ||
  program.watcher?.startsServer.test(settings) === true;

/** The MongoDB or Cassandra that controls the set. */
export function owningDatabaseOf(set: KubernetesObject) {
  const owner = controllerOf(set);
  return owner?.apiVersion.startsWith(`${DATABASES_GROUP}/`) ? owner : undefined;
}
