// Gives the catalog the ConfigMaps and Secrets of a backup, which have the settings of databases.
import { keyOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { KnownObjects } from './workload.ts';

export function knownObjectsOf(objects: readonly KubernetesObject[]): KnownObjects {
  const core = objects.filter(({ apiVersion }) => apiVersion === 'v1');
  return { objects: new Map(core.map((object) => [`${object.kind}/${keyOf(object)}`, object])) };
}
